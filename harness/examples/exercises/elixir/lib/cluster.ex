defmodule Exercises.Cluster do
  @moduledoc "Calls the stores of the other nodes, and Redis."
  alias Exercises.{HTTP, Store}

  @type message :: {:get, String.t()} | {:merge, Store.entries()}

  @doc "Returns the replies of a majority that includes this node, or throws `:unavailable`."
  @spec ask_majority(message) :: [term]
  def ask_majority(message) do
    needed = div(length(peers()) + 1, 2)

    replies =
      peers()
      |> Task.async_stream(&call(&1, message), ordered: false, max_concurrency: 8)
      |> Stream.flat_map(fn {:ok, replies} -> replies end)
      |> Enum.take(needed)

    if length(replies) < needed, do: throw(:unavailable), else: [execute(message) | replies]
  end

  @doc "Sends the whole store to every peer, twice per second."
  @spec gossip() :: no_return
  def gossip do
    for peer <- peers(), do: Task.start(fn -> call(peer, {:merge, Store.all()}) end)
    Process.sleep(500)
    gossip()
  end

  @doc "Returns the encoded reply to a peer's message."
  @spec handle(binary) :: binary
  def handle(body), do: body |> decode() |> execute() |> :erlang.term_to_binary()

  @doc "Runs a Redis command whose reply is one line or `nil`, or throws `:unavailable`."
  @spec redis([String.t()]) :: String.t() | nil
  def redis(words) do
    command = ["*#{length(words)}\r\n" | Enum.map(words, &"$#{byte_size(&1)}\r\n#{&1}\r\n")]

    case HTTP.exchange(System.fetch_env!("REDIS"), :line, command, &read_redis/2) do
      {:ok, "$-1\r\n"} -> nil
      {:ok, "-" <> _error} -> throw(:unavailable)
      {:ok, line} -> String.replace_suffix(line, "\r\n", "")
      {:error, _reason} -> throw(:unavailable)
    end
  end

  defp read_redis(socket, timeout) do
    :inet.setopts(socket, buffer: 4096)

    with {:ok, "$" <> size} when size != "-1\r\n" <- :gen_tcp.recv(socket, 0, timeout),
         do: :gen_tcp.recv(socket, 0, timeout)
  end

  defp call(peer, message) do
    body = :erlang.term_to_binary(message)
    request = ["POST /_peer HTTP/1.1\r\nContent-Length: #{byte_size(body)}\r\n\r\n", body]

    case HTTP.exchange(peer, :http_bin, request, &HTTP.read/2) do
      {:ok, {:http_response, _, 200, _}, reply} -> [decode(reply)]
      _failure -> []
    end
  end

  defp execute({:get, key}), do: Store.get(key)
  defp execute({:merge, entries}), do: Store.merge(entries)

  defp decode(body), do: :erlang.binary_to_term(body, [:safe])
  defp peers, do: String.split(System.get_env("PEERS", ""), ",", trim: true)
end
