defmodule Exercises.MixProject do
  use Mix.Project

  def project, do: [app: :exercises, version: "0.1.0", deps: []]
  def application, do: [mod: {Exercises, []}, extra_applications: [:crypto]]
end
