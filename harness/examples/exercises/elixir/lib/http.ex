defmodule Exercises.HTTP do
  @moduledoc "A minimal HTTP server with one process for each connection, and a TCP client."
  alias Exercises.Cluster

  @type form :: %{String.t() => String.t()}
  @type response :: {status :: pos_integer, body :: binary}

  # A client gives up after one second.
  @timeout 300

  @doc "Serves forever. `route` gets the method, path and form, and may throw `:unavailable`."
  @spec serve((atom, String.t(), form -> response)) :: no_return
  def serve(route) do
    {ip, port} = parse_address(System.get_env("ADDRESS", "127.0.0.1:8000"))
    options = [:binary, ip: ip, active: false, packet: :http_bin, reuseaddr: true, backlog: 128]
    {:ok, listener} = :gen_tcp.listen(port, options)
    accept(listener, route)
  end

  @doc "Sends `data` on a new connection, and calls `read` with the socket and a timeout."
  @spec exchange(String.t(), atom, iodata, (port, timeout -> term)) :: term
  def exchange(address, packet, data, read) do
    {ip, port} = parse_address(address)
    options = [:binary, active: false, packet: packet]

    with {:ok, socket} <- :gen_tcp.connect(ip, port, options, @timeout) do
      result = with :ok <- :gen_tcp.send(socket, data), do: read.(socket, @timeout)
      :gen_tcp.close(socket)
      result
    end
  end

  @doc "Reads a request or response. Returns its first line and its body."
  @spec read(port, timeout) :: {:ok, tuple, binary} | {:error, term}
  def read(socket, timeout) do
    with :ok <- :inet.setopts(socket, packet: :http_bin),
         {:ok, line} <- :gen_tcp.recv(socket, 0, timeout),
         {:ok, body} <- read_body(socket, 0, timeout),
         do: {:ok, line, body}
  end

  defp read_body(socket, size, timeout) do
    case :gen_tcp.recv(socket, 0, timeout) do
      {:ok, {:http_header, _, :"Content-Length", _, value}} ->
        read_body(socket, String.to_integer(value), timeout)

      {:ok, :http_eoh} when size == 0 ->
        {:ok, ""}

      {:ok, :http_eoh} ->
        with :ok <- :inet.setopts(socket, packet: :raw), do: :gen_tcp.recv(socket, size, timeout)

      other ->
        with {:ok, _header} <- other, do: read_body(socket, size, timeout)
    end
  end

  defp accept(listener, route) do
    {:ok, socket} = :gen_tcp.accept(listener)
    :gen_tcp.controlling_process(socket, spawn(fn -> respond(socket, route) end))
    accept(listener, route)
  end

  defp respond(socket, route) do
    with {:ok, {:http_request, method, {:abs_path, path}, _}, body} <- read(socket, :infinity) do
      {status, body} = dispatch(route, method, path, body)
      location = if status == 302, do: "Location: #{body}\r\n"
      head = "HTTP/1.1 #{status} \r\n#{location}Content-Length: #{byte_size(body)}\r\n\r\n"
      :gen_tcp.send(socket, if(method == :HEAD, do: head, else: [head, body]))
      respond(socket, route)
    end

    :gen_tcp.close(socket)
  end

  defp dispatch(_route, :POST, "/_peer", body), do: {200, Cluster.handle(body)}

  defp dispatch(route, method, path, body) do
    route.(method, path, URI.decode_query(body))
  catch
    :unavailable -> {503, ""}
  end

  defp parse_address(address) do
    [host, port] = String.split(address, ":")
    {:ok, ip} = :inet.parse_address(to_charlist(host))
    {ip, String.to_integer(port)}
  end
end
