defmodule Exercises.Store do
  @moduledoc """
  This node's data. The higher value of a key always wins, so copies can merge in any order.
  With a log file, each change is synced to disk before anyone can see the change.
  """
  use Agent

  @type entries :: %{String.t() => term}

  @spec start_link(Path.t() | nil) :: Agent.on_start()
  def start_link(path), do: Agent.start_link(fn -> open(path) end, name: __MODULE__)

  @spec all() :: entries
  def all, do: Agent.get(__MODULE__, fn {entries, _log} -> entries end)

  @spec get(String.t()) :: term
  def get(key), do: Agent.get(__MODULE__, fn {entries, _log} -> entries[key] end)

  @doc "Atomically applies `fun` to the value of `key`, or to `nil`. Returns the new value."
  @spec update(String.t(), (term -> term)) :: term
  def update(key, fun) do
    Agent.get_and_update(__MODULE__, fn {entries, log} ->
      entries = save(entries, %{key => fun.(entries[key])}, log)
      {entries[key], {entries, log}}
    end)
  end

  @spec merge(entries) :: :ok
  def merge(changes) do
    Agent.update(__MODULE__, fn {entries, log} -> {save(entries, changes, log), log} end)
  end

  defp save(entries, changes, log) do
    # Erlang orders 0 before every count and tuple, so any value except `nil` beats a missing key.
    newer = Map.filter(changes, fn {key, new} -> new && new > Map.get(entries, key, 0) end)

    if log && newer != %{} do
      record = :erlang.term_to_binary(newer)
      :ok = :file.write(log, [<<byte_size(record)::32>>, record])
      :ok = :file.sync(log)
    end

    Map.merge(entries, newer)
  end

  defp open(nil), do: {%{}, nil}

  defp open(path) do
    log = File.open!(path, [:read, :write, :raw])
    {entries, tail} = replay(File.read!(path), %{})
    # A power loss can cut the last record short.
    {:ok, _} = :file.position(log, {:eof, -byte_size(tail)})
    :ok = :file.truncate(log)
    {entries, log}
  end

  defp replay(<<size::32, record::binary-size(size), rest::binary>>, entries),
    do: replay(rest, Map.merge(entries, :erlang.binary_to_term(record)))

  defp replay(tail, entries), do: {entries, tail}
end
