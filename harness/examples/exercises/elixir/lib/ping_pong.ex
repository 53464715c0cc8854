defmodule Exercises.PingPong do
  @moduledoc "Stores one count for each node. With gossip, the counts form a grow-only counter."
  alias Exercises.{HTTP, Store}

  @spec route(atom, String.t(), HTTP.form()) :: HTTP.response()
  def route(:POST, "/ping", _form),
    do: {200, "#{Store.update(System.get_env("NODE", "n1"), &((&1 || 0) + 1))}"}

  def route(:GET, "/count/" <> node, _form), do: {200, "#{Store.get(node) || 0}"}
  def route(_method, _path, _form), do: {404, ""}
end
