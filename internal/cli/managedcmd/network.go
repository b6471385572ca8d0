package managedcmd

import (
	"github.com/spf13/cobra"

	"synod/internal/cli/command"
)

// NewNetwork makes the command synod network.
func NewNetwork(env *command.Env, addActivation Activation) *cobra.Command {
	return command.NewGroup("network", "Networks of a managed service: create, show, change, delete",
		newNetworkCreate(env), newNetworkUp(env), newNetworkAttach(env), newNetworkShow(env), newNetworkList(env), newNetworkUpdate(env), newNetworkDelete(env),
		newNetworkWait(env), newNetworkHealth(env), newNetworkEvents(env), newNetworkMetrics(env), newNetworkNodes(env), newNetworkRecover(env), newNetworkInvite(env), newNetworkJoin(env, addActivation), newNetworkCheckName(env),
		newNetworkNotifications(env))
}

const azureCLIHelp = `Also accepts the arguments of the Azure CLI's "az confidentialledger
managedccfs".`

// defaultLocation is the location of a network for which none is given.
const defaultLocation = "local"
