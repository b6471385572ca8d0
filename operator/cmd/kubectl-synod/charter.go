package main

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"

	"synod/internal/base/hint"
	"synod/internal/base/reboot"
	"synod/internal/base/textfile"
	"synod/internal/consortium/charter"
	"synod/internal/consortium/genesis"
	"synod/internal/crypto/identity"
	"synod/internal/managed/provision"
	"synod/internal/trust/evidence"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/founded"
)

func newCharter(p *session) *cobra.Command {
	c := &cobra.Command{
		Use: "charter -f FILE", Short: "Write the charter of a manifest that another tool applies",
		Long: `Writes the charter of the network in a manifest, and does not ask the cluster.
Members pass it to synod member activate, which refuses a service that differs.

Use your own manifest, never the output of kubectl get: whoever runs the cluster
can change that. The plugin must be of the same release as the operator.`,
		Example: "  kubectl synod charter -f bank.yaml",
		Args:    args(0, 0),
	}
	f := newFounder(p, c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := f.prepare(cmd); err != nil {
			return err
		}
		return f.save()
	}
	return c
}

// charterFile is the default name of a network's charter.
func charterFile(network string) string { return network + "-charter.json" }

// founder makes a charter from files on the founder's machine.
type founder struct {
	*session
	file, policyFile, charterOut, entraRoots string
	entra                                    genesis.Entra

	manifest *manifest
	charter  *charter.Charter
}

func newFounder(p *session, c *cobra.Command) *founder {
	f := &founder{session: p}
	flags := c.Flags()
	flags.StringVarP(&f.file, "filename", "f", "", "`file` with the manifest, or - for standard input")
	flags.StringVar(&f.policyFile, "policy", "", "`file` with the allowed code")
	flags.StringVar(&f.charterOut, "charter-out", "", "`file` to write (default: NETWORK-charter.json)")
	flags.StringVar(&f.entra.Authority, "entra-authority", "", "`URL`, if the chart sets config.entra")
	flags.StringVar(&f.entra.IssuerV1, "entra-issuer-v1", "", "the same `URL` for tokens of version 1.0")
	flags.StringVar(&f.entraRoots, "entra-roots", "", "`file` with the CA certificates of these issuers")
	return f
}

// prepare reads the files and makes the charter.
func (f *founder) prepare(cmd *cobra.Command) (err error) {
	if f.file == "" {
		return usageError{errors.New("name the manifest with -f")}
	}
	if cmd.Flags().Changed("policy") && f.policyFile == "" { // a script's unset variable must not switch a check off
		return usageError{errors.New("--policy is empty: name a file, or leave the flag out")}
	}
	f.manifest, err = f.readManifest(f.file)
	if err != nil {
		return err
	}
	n := &f.manifest.network
	if err := checkFounds(n); err != nil {
		return fmt.Errorf("%s: %w", f.file, err)
	}
	policy, err := readPolicy(f.policyFile)
	if err != nil {
		return err
	}
	if f.entraRoots != "" {
		roots, err := textfile.Read(f.entraRoots)
		if err != nil {
			return err
		}
		f.entra.Roots = identity.OnlyCerts(roots)
	}
	input, err := provision.FoundersInput(founded.Desired(&n.Spec), f.entra)
	if err == nil {
		f.charter, err = charter.FromNetwork(input, n.Spec.Application, charter.Options{Name: n.Name, Policy: policy})
	}
	if err != nil {
		return fmt.Errorf("make the charter of %s: %w", f.file, err)
	}
	return nil
}

// checkFounds returns an error unless a resource is a founder's description of a new service.
func checkFounds(n *v1alpha1.Network) error {
	if faults := validation.IsDNS1035Label(n.Name); len(faults) > 0 { // it becomes a file's name
		return fmt.Errorf("metadata.name is %q: %s", n.Name, strings.Join(faults, "; "))
	}
	if n.UID != "" || n.ResourceVersion != "" {
		return hint.Add(errors.New("this resource comes from a cluster, which may have changed it"), "use the manifest that you wrote")
	}
	choice, err := reboot.Parse(n.Spec.AfterReboot)
	if err != nil || string(choice) != n.Spec.AfterReboot { // the cluster takes only this spelling
		return fmt.Errorf("spec.afterReboot is %.40q: use Keepers, SealedResume or People", n.Spec.AfterReboot)
	}
	if n.Spec.RestoreFrom != nil {
		return hint.Add(errors.New("a network with restoreFrom keeps the members of its backup, and gets no new charter"), "create it with kubectl apply")
	}
	return founded.CheckShares(&n.Spec)
}

// readPolicy returns nil if no file is named.
func readPolicy(file string) (*evidence.Policy, error) {
	if file == "" {
		return nil, nil
	}
	text, err := textfile.Read(file)
	if err != nil {
		return nil, err
	}
	policy, err := evidence.ParsePolicy(text)
	return policy, textfile.Named(file, err)
}

// save writes the charter, and says how to use it.
func (f *founder) save() error {
	text, err := f.charter.Encode()
	if err != nil {
		return err
	}
	file := cmp.Or(f.charterOut, charterFile(f.charter.Name))
	if err := f.writeKeeping(file, text); err != nil {
		return err
	}
	_, err = fmt.Fprintf(f.out, `wrote %[1]s. Give it to each member, who activates with it:
  synod member activate --as MEMBER --charter %[1]s
When the service is open, write the file with which clients trust it:
  synod trust write --out trust.json
%[2]s`, file, f.explainChoice())
	return err
}

// explainChoice says what a reboot means for the network of the manifest.
func (f *founder) explainChoice() string {
	choice := reboot.Choice(f.manifest.network.Spec.AfterReboot)
	text := choice.Explain("spec.afterReboot set to Keepers or SealedResume", !f.charter.Operator.Share)
	if choice == reboot.Keepers {
		text += "Members must approve the recovery after a reboot, until they have run synod keeper setup.\n"
	}
	return text
}
