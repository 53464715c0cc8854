"""Translates a pod's container into the command and environment of a local process."""

import re
from pathlib import Path

from api import CORE, Api, Json


def mount_volumes(api: Api, pod: Json, volumes_dir: Path) -> dict[str, Path]:
    """Creates a directory for each mounted volume, and returns the directories by mount path."""
    [container] = pod["spec"]["containers"]
    volumes = {volume["name"]: volume for volume in pod["spec"]["volumes"]}
    return {
        mount["mountPath"]: create_volume(api, volumes[mount["name"]], volumes_dir)
        for mount in container["volumeMounts"]
    }


def create_volume(api: Api, volume: Json, volumes_dir: Path) -> Path:
    match volume:
        case {"configMap": {"name": str(name)}}:
            files = api.get(f"{CORE}/configmaps/{name}")["data"]
        case {"persistentVolumeClaim": {"claimName": str(name)}}:
            claim = api.get(f"{CORE}/persistentvolumeclaims/{name}")
            assert "ReadWriteMany" in claim["spec"]["accessModes"], f"pods on several nodes cannot share {name}"
            files = {}
        case _:
            raise AssertionError(f"unsupported volume: {volume}")

    directory = volumes_dir / name
    directory.mkdir(parents=True, exist_ok=True)
    for file_name, text in files.items():
        (directory / file_name).write_text(text)
    return directory


def command(pod: Json, mounts: dict[str, Path]) -> list[str]:
    [container] = pod["spec"]["containers"]
    return [local_argument(argument, mounts) for argument in container["command"] + container.get("args", [])]


def local_argument(argument: str, mounts: dict[str, Path]) -> str:
    """Redirects an absolute path to the directory of its volume."""
    path = Path(argument)
    if not path.is_absolute():
        return argument
    for mount_path, directory in mounts.items():
        if path.is_relative_to(mount_path):
            return str(directory / path.relative_to(mount_path))
    raise AssertionError(f"no volume is mounted at {argument}")


def environment(api: Api, pod: Json) -> dict[str, str]:
    [container] = pod["spec"]["containers"]
    variables: dict[str, str] = {}
    for source in container.get("envFrom", []):
        variables |= api.get(f"{CORE}/configmaps/{source['configMapRef']['name']}")["data"]
    for variable in container["env"]:
        variables[variable["name"]] = resolve(variable, pod["metadata"], container["resources"])
    return variables


def resolve(variable: Json, metadata: Json, resources: Json) -> str:
    """Returns the value of an environment variable, which may come from the downward API."""
    match variable:
        case {"value": str(value)}:
            return value
        case {"valueFrom": {"resourceFieldRef": {"resource": "requests.cpu"}}}:
            return str(resources["requests"]["cpu"])
        case {"valueFrom": {"fieldRef": {"fieldPath": str(path)}}}:
            if field := re.fullmatch(r"metadata\.(labels|annotations)\['(.+)'\]", path):
                return str(metadata[field[1]][field[2]])
    raise AssertionError(f"unsupported environment variable: {variable}")
