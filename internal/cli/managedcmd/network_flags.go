package managedcmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/reboot"
	"synod/internal/cli/command"
	"synod/internal/managed/model"
)

// networkFlags are what create and update have in common.
type networkFlags struct {
	location, appType, runtime, release, strategy string
	nodeCount, certificateDays                    int
	tags, deployment, zones                       []string
	deleteProtection                              bool
	readers                                       int
	afterReboot                                   reboot.Choice
}

func newNetworkFlags(c *cobra.Command) *networkFlags {
	w := &networkFlags{}
	f := c.Flags()
	f.StringVarP(&w.location, "location", "l", "", "location of the network, a label")
	f.StringVar(&w.appType, "app-type", "", appTypeHelp)
	f.StringVar(&w.runtime, "language-runtime", "", "JS")
	f.StringSliceVar(&w.deployment, "deployment-type", nil, "app-source-uri=… and language-runtime=…")
	f.IntVar(&w.nodeCount, "node-count", 0, "number of nodes: 1 (tolerates no failure), 3, 5, 7 or 9")
	f.IntVar(&w.readers, "readers", 0, "number of read replicas, which serve reads but never vote, 0 to 16")
	f.StringSliceVar(&w.zones, "zones", nil, "zones, as labels; nodes are distributed over them")
	f.StringSliceVar(&w.tags, "tags", nil, "tags, NAME=VALUE; an empty value removes the tag")
	f.StringVar(&w.release, "release", "", "release of the nodes' binary")
	f.StringVar(&w.strategy, "upgrade-strategy", "", "Supervised: members vote on each release; Unsupervised")
	f.IntVar(&w.certificateDays, "certificate-days", 0, "validity of the certificates in days; they are renewed after two thirds of it. With the default of 90, the service's lasts ten years")
	f.BoolVar(&w.deleteProtection, "delete-protection", false, "refuse to delete the network until this is set to false")
	f.Var(&w.afterReboot, "after-reboot", reboot.FlagHelp)
	return w
}

// takeWords takes what the Azure CLI writes as further words of a flag: members
// and tags. It returns the others.
func (w *networkFlags) takeWords(argv []string, members *[]string) (rest []string) {
	for _, a := range argv {
		switch {
		case members != nil && (strings.HasPrefix(a, "{") || strings.HasPrefix(a, "[")):
			*members = append(*members, a)
		case strings.HasPrefix(a, "app-source-uri=") || strings.HasPrefix(a, "language-runtime="):
			w.deployment = append(w.deployment, a)
		case strings.Contains(a, "="):
			w.tags = append(w.tags, a)
		default:
			rest = append(rest, a)
		}
	}
	return rest
}

// apply changes a request to what the flags say.
func (w *networkFlags) apply(c *cobra.Command, body *networkResource) error {
	p := &body.Properties
	body.Location = cmp.Or(w.location, body.Location)
	for _, d := range w.deployment {
		key, value, _ := strings.Cut(d, "=")
		switch key {
		case "app-source-uri":
			w.appType = value
		case "language-runtime":
			w.runtime = value
		default:
			return command.Usagef(c, "--deployment-type: want app-source-uri=… or language-runtime=…")
		}
	}
	if c.Flags().Changed("app-type") {
		warnOfUnknownApp(c, w.appType)
	}
	if w.appType != "" || w.runtime != "" {
		if p.DeploymentType == nil {
			p.DeploymentType = &deploymentType{}
		}
		p.DeploymentType.AppSourceURI = cmp.Or(w.appType, p.DeploymentType.AppSourceURI)
		p.DeploymentType.LanguageRuntime = cmp.Or(w.runtime, p.DeploymentType.LanguageRuntime)
	}
	for _, tag := range w.tags {
		key, value, ok := strings.Cut(tag, "=")
		if !ok || key == "" {
			return command.Usagef(c, "--tags: want NAME=VALUE, not %q", tag)
		}
		if body.Tags == nil {
			body.Tags = map[string]string{}
		}
		body.Tags[key] = value
	}
	p.NodeCount = cmp.Or(w.nodeCount, p.NodeCount)
	if c.Flags().Changed("readers") {
		p.Readers = &w.readers
	}
	if w.certificateDays != 0 {
		p.CertificateDays = &w.certificateDays
	}
	if len(w.zones) > 0 {
		p.Zones = make([]string, len(w.zones))
		for i, zone := range w.zones {
			p.Zones[i] = strings.TrimSpace(zone)
		}
	}
	p.AfterReboot = cmp.Or(w.afterReboot, p.AfterReboot)
	p.Release = cmp.Or(w.release, p.Release)
	p.UpgradeStrategy = cmp.Or(w.strategy, p.UpgradeStrategy)
	if c.Flags().Changed("delete-protection") {
		p.DeleteProtection = &w.deleteProtection
	}
	return nil
}

var appTypeHelp = "first application: " + strings.Join(model.FirstApps(), ", ") + "; or " + model.AppCustom + ": members deploy one"

// warnOfUnknownApp warns of a misspelt --app-type. The API takes unknown values for AppCustom, because
// Azure's samples send invented ones.
func warnOfUnknownApp(c *cobra.Command, app string) {
	known := append(model.FirstApps(), model.AppCustom)
	if app != "" && !slices.ContainsFunc(known, func(name string) bool { return strings.EqualFold(name, app) }) {
		fmt.Fprintf(c.ErrOrStderr(), "warning: --app-type %q is unknown, so no application is installed; known: %s\n", app, strings.Join(known, ", "))
	}
}

// kindFlags are what create and up have in common: the choices that never change.
type kindFlags struct{ kind, ledgerType, curve string }

func newKindFlags(c *cobra.Command) *kindFlags {
	k := &kindFlags{}
	c.Flags().StringVar(&k.kind, "kind", "", "ledger: the network keeps entries, and needs no application")
	c.Flags().StringVar(&k.ledgerType, "ledger-type", "", "private (default): entries are encrypted in the ledger files; or public")
	c.Flags().StringVar(&k.curve, "curve", "", command.ServiceCurveHelp)
	return k
}

// apply changes a request to what the flags say.
func (k *kindFlags) apply(c *cobra.Command, p *networkProperties) error {
	if k.curve != "" {
		_, err := command.ParseCurve(c, k.curve)
		if err != nil {
			return err
		}
		p.Curve = k.curve
	}
	p.Kind, p.LedgerType = strings.ToLower(cmp.Or(k.kind, p.Kind)), cmp.Or(k.ledgerType, p.LedgerType)
	switch {
	case p.Kind != "" && p.Kind != model.KindLedger:
		return command.Usagef(c, "unknown kind %q: use %s, or omit it", p.Kind, model.KindLedger)
	case k.ledgerType == "":
	case p.Kind == "":
		return command.Usagef(c, "--ledger-type needs --kind %s", model.KindLedger)
	case !strings.EqualFold(k.ledgerType, model.LedgerPrivate) && !strings.EqualFold(k.ledgerType, model.LedgerPublic):
		return command.Usagef(c, "--ledger-type: want private or public, not %q", k.ledgerType)
	}
	return nil
}
