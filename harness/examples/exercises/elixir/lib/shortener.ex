defmodule Exercises.Shortener do
  @moduledoc "Stores each link as `{version, url}`. The URL breaks a tie between equal versions."
  import Exercises, only: [stage: 0]
  alias Exercises.{Cluster, HTTP, Store}

  @spec route(atom, String.t(), HTTP.form()) :: HTTP.response()
  def route(method, "/" <> code, _form) when method in [:GET, :HEAD] do
    if url = read(stage(), code), do: {302, url}, else: {404, ""}
  end

  def route(method, path, form) do
    url = Map.get(form, "url", "")

    case {url =~ ~r"\Ahttps?://[^[:cntrl:]]*\z" and byte_size(url) <= 2048, method, path} do
      {false, _, _} ->
        {422, "The field url must be a URL."}

      {_, :PUT, "/" <> code} ->
        if update(stage(), code, url), do: {200, url}, else: {404, ""}

      {_, :POST, "/"} ->
        code = form["alias"] || short_code(url)
        current = create(stage(), code, url)
        if current == url, do: {201, code}, else: {409, current}

      _ ->
        {404, ""}
    end
  end

  defp short_code(url),
    do: :crypto.hash(:sha256, url) |> binary_part(28, 4) |> Base.url_encode64(padding: false)

  defp read("redis", code), do: Cluster.redis(["GET", code])
  defp read("quorum", code), do: quorum(code, & &1)
  defp read(_local, code), do: url(Store.get(code))

  defp create("redis", code, url),
    do: if(Cluster.redis(["SET", code, url, "NX"]), do: url, else: read("redis", code))

  # A new link has version 0, so creating it again cannot undo an update.
  defp create("quorum", code, url), do: quorum(code, &(&1 || {0, url}))
  defp create(_local, code, url), do: url(Store.update(code, &(&1 || {0, url})))

  defp update("redis", code, url), do: Cluster.redis(["SET", code, url, "XX"])
  defp update("quorum", code, url), do: quorum(code, &(&1 && {elem(&1, 0) + 1, url}))

  # The version is a timestamp, so the last writer wins in the stage `crdt`.
  defp update(_local, code, url),
    do: Store.update(code, &(&1 && {max(System.os_time(), elem(&1, 0) + 1), url}))

  # The register of Attiya, Bar-Noy and Dolev (1995). A read also writes the newest entry back.
  defp quorum(code, fun) do
    # Erlang orders `nil` before every tuple.
    entry = Cluster.ask_majority({:get, code}) |> Enum.max() |> fun.()
    if entry, do: Cluster.ask_majority({:merge, %{code => entry}})
    url(entry)
  end

  defp url({_version, url}), do: url
  defp url(nil), do: nil
end
