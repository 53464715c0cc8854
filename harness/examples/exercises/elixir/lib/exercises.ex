defmodule Exercises do
  @moduledoc "Starts one node. The environment variables `EXERCISE` and `STAGE` select the solution."
  use Application
  alias Exercises.{Cluster, HTTP, PingPong, Shortener, Store}

  @exercises %{"shortener" => Shortener, "ping-pong" => PingPong}

  @spec stage() :: String.t()
  def stage, do: System.get_env("STAGE", "memory")

  @impl true
  def start(_type, _arguments) do
    exercise = Map.fetch!(@exercises, System.get_env("EXERCISE", "shortener"))
    server = Supervisor.child_spec({Task, fn -> HTTP.serve(&exercise.route/3) end}, id: HTTP)
    Supervisor.start_link(children(stage()) ++ [server], strategy: :one_for_all)
  end

  defp children("memory"), do: [{Store, nil}]
  defp children("redis"), do: []
  defp children(stage) when stage in ["disk", "quorum"], do: [{Store, "store.log"}]
  defp children("crdt"), do: children("disk") ++ [{Task, &Cluster.gossip/0}]
end
