# What the host may ask of Kata's agent in the guest of a Synod node. The guest runs the pause
# container and one node, each once. A request without a rule here fails.
package agent_policy

import rego.v1

# The node's image: its index, and its manifest for amd64. Any registry may serve it.
digests := {DIGESTS}

default AllowRequestsFailingPolicy := false

default SetPolicyRequest := false

default ExecProcessRequest := false

default WriteStreamRequest := false

# It would read a file of the guest that the host can choose. Kubernetes uses the log instead.
default GetDiagnosticDataRequest := false

# The only streams are the logs of the two containers, and those are public.
default ReadStreamRequest := true

default StartContainerRequest := true

default WaitProcessRequest := true

default StatsContainerRequest := true

default RemoveContainerRequest := true

default RemoveStaleVirtiofsShareMountsRequest := true

default DestroySandboxRequest := true

default GetOOMEventRequest := true

default GuestDetailsRequest := true

default OnlineCPUMemRequest := true

default SignalProcessRequest := false

# SIGKILL and SIGTERM. After some others, Go writes its registers and stacks to the log.
SignalProcessRequest if input.signal in {9, 15}

# The network is the host's, except for the loopback device.

default UpdateInterfaceRequest := false

UpdateInterfaceRequest if {
	input.interface.name != "lo"
	input.interface.hwAddr != "00:00:00:00:00:00"
}

default UpdateRoutesRequest := false

UpdateRoutesRequest if {
	every route in input.routes.Routes {
		route.device != "lo"
	}
}

default AddARPNeighborsRequest := false

AddARPNeighborsRequest if {
	every neighbor in input.neighbors.ARPNeighbors {
		neighbor.device != "lo"
	}
}

# Volumes are below the directory shared. Images are not.

volume := `^/run/kata-containers/shared/containers/(passthrough/)?([0-9a-f]{64}|sandbox)-[0-9a-f]{8,16}-[a-z.-]+`

shm := "/run/kata-containers/sandbox/shm"

climbs(path) if ".." in split(path, "/")

default CopyFileRequest := false

CopyFileRequest if {
	input.file_type in {"Regular", "Directory"}
	regex.match(concat("", [volume, "(/.+)?$"]), input.path)
	not climbs(input.path)
}

# A ConfigMap has links. They stay inside their volume, and the volume itself is none.
CopyFileRequest if {
	input.file_type == "Symlink"
	regex.match(concat("", [volume, "/.+$"]), input.path)
	not climbs(input.path)
	not climbs(input.symlink_target)
	not startswith(input.symlink_target, "/")
}

# once allows a request, and has the agent note its ID under a name that no other has had.
once(name, id) := {"allowed": true, "ops": [{"op": "add", "path": concat("/", ["/pstate", name]), "value": id}]} if {
	not data.pstate[name]
}

default CreateSandboxRequest := false

CreateSandboxRequest := once("guest", true) if {
	input.guest_hook_path == ""
	count(input.kernel_modules) == 0
	input.sandbox_pidns == false
	every storage in input.storages {
		guest_storage(storage)
	}
}

guest_storage(s) if {
	[s.driver, s.source, s.fstype, s.mount_point] == ["ephemeral", "shm", "tmpfs", shm]
	count(s.driver_options) == 0
	every option in s.options {
		regex.match(`^(noexec|nosuid|nodev|mode=1777|size=[0-9]+)$`, option)
	}
}

# Without a shared file system, the ledger would not reach its volume.
guest_storage(s) if {
	[s.driver, s.source, s.fstype] == ["virtio-fs", "kataShared", "virtiofs"]
	s.mount_point in {"/run/kata-containers/shared/containers", "/run/kata-containers/shared/containers/"}
	count(s.driver_options) == 0
	every option in s.options {
		option == "nodev"
	}
}

default CreateContainerRequest := false

CreateContainerRequest := once(kind, input.container_id) if {
	regex.match(`^[0-9a-f]{64}$`, input.container_id)

	# The ID names the directory of the image, so no two containers may have the same.
	every id in data.pstate {
		id != input.container_id
	}
	confined
	pulled
	runs
	every name, _ in input.OCI.Annotations {
		regex.match(`^(io\.kubernetes\.(cri|container)\.|io\.katacontainers\.(pkg\.oci|config)\.|nerdctl/network-namespace$)`, name)
	}
	every variable in input.OCI.Process.Env {
		regex.match(environment, variable)
	}
	every mount in input.OCI.Mounts {
		mountable(mount)
	}
}

type_key := "io.kubernetes.cri.container-type"

kind := input.OCI.Annotations[type_key]

# Not GODEBUG, GOTRACEBACK or CCF_PLATFORM_OVERRIDE, for example: they change what a node does.
environment := `^(PATH|HOSTNAME|KUBERNETES_[A-Z0-9_]+|SYNOD_PUBLISHED_HOST|SYNOD_LARGE_LEDGER_FILES|GOMEMLIMIT|HTTPS?_PROXY|NO_PROXY|https?_proxy|no_proxy)=`

confined if {
	count(input.devices) == 0
	count(input.shared_mounts) == 0
	input.string_user == null
	input.sandbox_pidns == false
	input.OCI.Hooks == null
	input.OCI.Root.Readonly == true

	process := input.OCI.Process
	process.Terminal == false
	process.NoNewPrivileges == true

	# A limit for core files could send the node's memory to its disk.
	every limit in process.Rlimits {
		limit.Type == "RLIMIT_NOFILE"
	}

	linux := input.OCI.Linux
	linux.Seccomp == null # a filter could fake the results of system calls
	linux.RootfsPropagation == ""
	count(linux.Devices) == 0
	count(linux.UIDMappings) == 0
	count(linux.GIDMappings) == 0
	every name, _ in linux.Sysctl {
		name in {"net.ipv4.ip_unprivileged_port_start", "net.ipv4.ping_group_range"}
	}
	every path in array.concat(linux.MaskedPaths, linux.ReadonlyPaths) {
		regex.match(`^/(proc/[a-z_-]+|sys(/[a-z0-9_]+)+)$`, path)
	}
	every namespace in linux.Namespaces {
		namespace.Path == ""
	}
	some own in linux.Namespaces
	own.Type in {"mount", "mnt"}
}

# The guest pulls the root itself, and mounts no other storage. Not even a watched ConfigMap: the agent
# would copy the host's files to a path in which the host can put a link to the image.
pulled if {
	count(input.storages) == 1
	s := input.storages[0]
	root := concat("/", ["/run/kata-containers", input.container_id, "rootfs"])
	input.OCI.Root.Path == root
	[s.driver, s.fstype, s.mount_point] == ["image_guest_pull", "overlay", root]
	s.fs_group == null
	count(s.options) == 0

	# By this copy of the annotations, the agent chooses between a registry and its own pause image.
	count(s.driver_options) == 1
	startswith(s.driver_options[0], "image_guest_pull=")
	pull := json.unmarshal(trim_prefix(s.driver_options[0], "image_guest_pull="))
	pull.metadata[type_key] == kind
	not pull.metadata["io.kubernetes.cri-o.ContainerType"]
}

runs if {
	kind == "sandbox"
	input.storages[0].source == "pause"
	input.OCI.Process.Args == ["/pause"]
}

runs if {
	kind == "container"
	name := split(input.storages[0].source, "@")
	count(name) == 2
	name[1] in digests

	process := input.OCI.Process
	some level in ["info", "fail", "fatal"]
	process.Args == ["/usr/bin/BINARY", "--config", "/etc/synod/node.json", "--log-level", level]
	process.Cwd == "/var/lib/synod"
	every capabilities in process.Capabilities {
		count(capabilities) == 0
	}
}

kernel_mounts := {
	"/proc": ["proc", "proc"],
	"/dev": ["tmpfs", "tmpfs"],
	"/dev/pts": ["devpts", "devpts"],
	"/dev/mqueue": ["mqueue", "mqueue"],
	"/dev/shm": ["tmpfs", "shm"],
	"/sys": ["sysfs", "sysfs"],
	"/sys/fs/cgroup": ["cgroup", "cgroup"],
}

mountable(m) if {
	kernel_mounts[m.destination] == [m.type_, m.source]
	every option in m.options {
		regex.match(`^(ro|nosuid|noexec|nodev|relatime|strictatime|newinstance|nsdelegate|memory_recursiveprot|(ptmxmode|mode|gid|size)=[0-9]+k?)$`, option)
	}
}

mountable(m) if {
	m.type_ == "bind"
	bindable(m)
	every option in m.options {
		option in {"bind", "rbind", "rprivate", "ro", "rw", "nosuid", "nodev", "noexec"}
	}
}

# No destination has code, or is inside another volume.
bindable(m) if {
	m.destination in {"/var/lib/synod", "/etc/synod", "/etc/hosts", "/etc/hostname", "/etc/resolv.conf", "/dev/termination-log"}
	regex.match(concat("", [volume, "$"]), m.source)
}

bindable(m) if [m.destination, m.source] == ["/dev/shm", shm]

bindable(m) if {
	kind == "container"
	[m.destination, m.source] == ["/dev/sev-guest", "/dev/sev-guest"]
}
