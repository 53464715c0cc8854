defmodule Shortener.Ring do
  @moduledoc "Stage 3: each link is written and cached by one node, its owner, which is chosen by consistent hashing."
  use GenServer
  alias Shortener.Storage

  @points_per_node 64
  @timeout_ms 400

  def start_link(_), do: GenServer.start_link(__MODULE__, nil, name: __MODULE__)

  @doc "Asks the owner to store a link. The write may still take effect after `{:error, :node_down}`."
  def put(code, url), do: ask_owner(code, {:put, code, url})

  @doc "Returns `{:ok, url}`, `{:error, :not_found}` or `{:error, :node_down}`."
  def get(code) do
    with {:error, :node_down} = error <- ask_owner(code, {:get, code}) do
      if Shortener.fix?("fallback"), do: Storage.get(code), else: error
    end
  end

  defp ask_owner(code, request) do
    ring = :persistent_term.get(__MODULE__)
    hash = :erlang.phash2(code)
    {_point, owner} = Enum.find(ring, hd(ring), fn {point, _node} -> point >= hash end)
    GenServer.call({__MODULE__, owner}, request, @timeout_ms)
  catch
    :exit, _reason -> {:error, :node_down}
  end

  @impl true
  def init(nil) do
    if follows_connections?(), do: :net_kernel.monitor_nodes(true)
    build_ring()
    {:ok, %{}}
  end

  # A link may have had another owner since it was cached.
  @impl true
  def handle_info({event, _node}, _cached) when event in [:nodeup, :nodedown] do
    build_ring()
    {:noreply, %{}}
  end

  @impl true
  def handle_call({:put, code, url}, _from, cached) do
    :ok = Storage.put(code, url)
    {:reply, :ok, Map.put(cached, code, url)}
  end

  def handle_call({:get, code}, _from, cached) do
    case with(:error <- Map.fetch(cached, code), do: Storage.get(code)) do
      {:ok, url} -> {:reply, {:ok, url}, Map.put(cached, code, url)}
      error -> {:reply, error, cached}
    end
  end

  defp follows_connections?, do: System.get_env("RING") == "connected"

  defp members do
    if follows_connections?() do
      Enum.map([node() | Node.list()], &Atom.to_string/1)
    else
      :binary.split(System.fetch_env!("NODES"), ",", [:global])
    end
  end

  defp build_ring do
    points =
      for name <- members(), point <- 1..@points_per_node do
        {:erlang.phash2({name, point}), String.to_atom(name)}
      end

    :persistent_term.put(__MODULE__, Enum.sort(points))
  end
end
