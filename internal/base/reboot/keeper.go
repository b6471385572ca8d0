package reboot

// VirtualProofAge is the --max-proof-age of a keeper of virtual nodes. The limit bounds what a host can drop unseen,
// and the host of virtual nodes can change anything anyway. So it need only outlast a long outage.
const VirtualProofAge = "720h"

// KeeperSetup returns the command that sets a keeper up. flags is quoted for a shell, and may be empty.
// The portal has the same rule in commands.ts.
func KeeperSetup(flags string, virtual bool) string {
	line := "synod keeper setup"
	if flags != "" {
		line += " " + flags
	}
	if virtual {
		line += " --max-proof-age " + VirtualProofAge
	}
	return line
}

// KeeperSetupAnywhere names that command in a sentence whose writer does not know what the nodes run on.
const KeeperSetupAnywhere = "synod keeper setup, on virtual nodes with --max-proof-age " + VirtualProofAge
