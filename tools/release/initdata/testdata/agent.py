"""agent.py DIGEST: evaluates the initdata on standard input as Kata's agent does, for the pod of a node with this image and for changed ones."""

import copy
import json
import sys
import tomllib
from typing import Any

import regopy

Json = dict[str, Any]
POLICY = tomllib.load(sys.stdin.buffer)["data"]["policy.rego"]
PAUSE, NODE = "a" * 64, "b" * 64
SHARED = "/run/kata-containers/shared/containers/"
SHM = "/run/kata-containers/sandbox/shm"
VOLUME = f"{SHARED}{NODE}-0123456789abcdef-"
TYPE = "io.kubernetes.cri.container-type"
ARGS = ["/usr/bin/synod-node", "--config", "/etc/synod/node.json", "--log-level", "info"]
results: list[bool] = []


def check(want: bool, name: str, request: Json, why: str, state: Json | None = None) -> None:
    """Compares the answer with the wanted one, and applies its changes to the state."""
    state = {} if state is None else state
    rego = regopy.Interpreter()
    rego.add_module("policy.rego", POLICY)
    rego.add_data_json(json.dumps({"pstate": state}))
    rego.set_input_term(json.dumps(request))
    answer = json.loads(str(rego.query(f"x = data.agent_policy.{name}Request")))["bindings"]["x"]
    if isinstance(answer, dict):
        state.update({op["path"].removeprefix("/pstate/"): op["value"] for op in answer["ops"]})
        answer = answer["allowed"]
    results.append(answer is want)
    if answer is not want:
        print(f"{name}, {why}: got {answer}")


def mount(destination: str, source: str, kind: str = "bind", options: str = "rbind rprivate rw") -> Json:
    return {"destination": destination, "source": source, "type_": kind, "options": options.split()}


def storage(driver: str, source: str, fstype: str, at: str, options: str = "") -> Json:
    return {"driver": driver, "driver_options": [], "source": source, "fstype": fstype, "mount_point": at, "options": options.split(), "fs_group": None}


def pull(kind: str) -> list[str]:
    return ["image_guest_pull=" + json.dumps({"metadata": {TYPE: kind}})]


def container(cid: str, kind: str, image: str, args: list[str], cwd: str, env: list[str], mounts: list[Json]) -> Json:
    root = f"/run/kata-containers/{cid}/rootfs"
    return {
        "container_id": cid, "exec_id": cid, "string_user": None, "devices": [], "shared_mounts": [], "sandbox_pidns": False,
        "storages": [storage("image_guest_pull", image, "overlay", root) | {"driver_options": pull(kind)}],
        "OCI": {
            "Annotations": {TYPE: kind, "io.kubernetes.cri.sandbox-name": "bank-4", "io.katacontainers.pkg.oci.container_type": "pod_" + kind},
            "Hooks": None, "Root": {"Path": root, "Readonly": True},
            "Process": {
                "Args": args, "Cwd": cwd, "Env": ["PATH=/usr/bin", *env], "Terminal": False, "NoNewPrivileges": True, "Rlimits": [],
                "Capabilities": {name: [] for name in ("Ambient", "Bounding", "Effective", "Inheritable", "Permitted")},
            },
            "Linux": {
                "Devices": [], "UIDMappings": [], "GIDMappings": [], "RootfsPropagation": "", "Seccomp": None, "Sysctl": {},
                "MaskedPaths": ["/proc/kcore", "/sys/devices/virtual/powercap"], "ReadonlyPaths": ["/proc/sysrq-trigger"],
                "Namespaces": [{"Type": name, "Path": ""} for name in ("ipc", "uts", "mount")],
            },
            "Mounts": [
                mount("/proc", "proc", "proc", "nosuid noexec nodev"),
                mount("/dev", "tmpfs", "tmpfs", "nosuid strictatime mode=755 size=65536k"),
                mount("/dev/pts", "devpts", "devpts", "nosuid noexec newinstance ptmxmode=0666 mode=0620 gid=5"),
                mount("/sys", "sysfs", "sysfs", "nosuid noexec nodev ro"),
                mount("/dev/shm", SHM, options="rbind"),
                mount("/etc/resolv.conf", VOLUME + "resolv.conf"),
                *mounts,
            ],
        },
    }


def changed(request: Json, path: str, value: Any) -> Json:
    """Returns a copy with another value. The last step + appends to a list."""
    result = copy.deepcopy(request)
    *steps, last = path.split(" ")
    at: Any = result
    for step in steps:
        at = at[int(step) if step.isdigit() else step]
    if last == "+":
        at.append(value)
    else:
        at[last] = value
    return result


guest = {
    "guest_hook_path": "", "kernel_modules": [], "sandbox_pidns": False,
    "storages": [storage("virtio-fs", "kataShared", "virtiofs", SHARED), storage("ephemeral", "shm", "tmpfs", SHM, "noexec mode=1777 size=67108864")],
}
pause = container(PAUSE, "sandbox", "pause", ["/pause"], "/", [], [])
node = container(
    NODE, "container", "registry.example/synod-node@" + sys.argv[1], ARGS, "/var/lib/synod",
    ["HOSTNAME=bank-4", "SYNOD_PUBLISHED_HOST=10.0.0.4", "GOMEMLIMIT=900000000", "KUBERNETES_SERVICE_PORT=443"]
    + ["SYNOD_LARGE_LEDGER_FILES=true"],
    [mount("/var/lib/synod", VOLUME + "synod"), mount("/etc/synod", VOLUME + "synod", options="rbind rprivate ro"),
     mount("/dev/sev-guest", "/dev/sev-guest"), mount("/dev/termination-log", VOLUME + "termination-log")],
)

life: Json = {}
for want, why in ((True, "first"), (False, "second")):
    check(want, "CreateSandbox", guest, why, life)
    check(want, "CreateContainer", pause, why + " pause", life)
    check(want, "CreateContainer", node, why + " node", life)
check(False, "CreateContainer", node, "the ID of the pause container", {"sandbox": NODE})

for name, good, changes in (
    ("CreateContainer", node, [
        ("storages 0 source", "registry.example/synod-node@sha256:" + "e" * 64),
        ("storages 0 source", "registry.example/synod-node:1"),
        ("storages 0 driver", "blk"),
        ("storages 0 driver_options", pull("sandbox")),
        ("storages +", storage("blk", "01", "ext4", "/run/x")),
        ("storages +", storage("watchable-bind", VOLUME + "synod", "bind", SHARED + "watchable/x")),
        ("sandbox_pidns", True),
        ("OCI Root Path", VOLUME + "synod"),
        ("OCI Root Readonly", False),
        ("OCI Hooks", {"Prestart": [{"Path": "/bin/sh"}]}),
        ("OCI Annotations cdi.k8s.io/x", "x"),
        ("OCI Process Args", ["/usr/bin/synod-operator", "mark", "/var/lib/synod"]),
        ("OCI Process Args", [*ARGS[:-1], "debug"]),
        ("OCI Process Env +", "LD_PRELOAD=/etc/synod/x.so"),
        ("OCI Process Env +", "GODEBUG=http2debug=2"),
        ("OCI Process Capabilities Effective +", "CAP_SYS_ADMIN"),
        ("OCI Process Rlimits +", {"Type": "RLIMIT_CORE"}),
        ("OCI Linux Sysctl", {"kernel.core_pattern": "|/x"}),
        ("OCI Linux Seccomp", {"DefaultAction": "SCMP_ACT_ERRNO"}),
        ("OCI Linux Namespaces", []),
        ("OCI Mounts +", mount("/usr/bin/synod-node", VOLUME + "synod")),
        ("OCI Mounts +", mount("/etc/synod", "/")),
        ("OCI Mounts +", mount("/etc/synod", VOLUME + "synod/../..")),
        ("OCI Mounts +", mount("/proc", "proc", "proc", "bind")),
    ]),
    ("CreateContainer", pause, [
        ("storages 0 driver_options", pull("container")),
        ("OCI Mounts +", mount("/pause", VOLUME + "synod")),
        ("OCI Mounts +", mount("/dev/sev-guest", "/dev/sev-guest")),
    ]),
    ("CreateSandbox", guest, [("guest_hook_path", SHARED), ("kernel_modules +", {"name": "x"}), ("storages 0 mount_point", "/run/kata-containers")]),
    ("CopyFile", {"file_type": "Regular", "path": VOLUME + "synod/..2026_01/node.json"}, [
        ("path", f"/run/kata-containers/{NODE}/rootfs/usr/bin/synod-node"), ("path", VOLUME + "synod/../../x"), ("file_type", "Unknown"),
    ]),
    ("CopyFile", {"file_type": "Symlink", "path": VOLUME + "synod/node.json", "symlink_target": "..data/node.json"}, [
        ("path", VOLUME + "synod"), ("symlink_target", "/proc"), ("symlink_target", "../x"),
    ]),
    ("SignalProcess", {"signal": 15}, [("signal", 3)]),
    ("UpdateInterface", {"interface": {"name": "eth0", "hwAddr": "02:00:00:00:00:01"}}, [("interface name", "lo")]),
    ("UpdateRoutes", {"routes": {"Routes": [{"device": "eth0"}]}}, [("routes Routes 0 device", "lo")]),
    ("ReadStream", {}, []),
):
    check(True, name, good, "unchanged")
    for path, value in changes:
        check(False, name, changed(good, path, value), f"{path} = {value}")
for name in ("ExecProcess", "SetPolicy", "WriteStream", "GetDiagnosticData"):
    check(False, name, {}, "any")

print(f"{sum(results)} of {len(results)} answers are right")
sys.exit(0 if all(results) else 1)
