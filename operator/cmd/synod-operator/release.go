package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/config"

	"synod/operator/api/v1alpha1"
)

// newRelease makes the command that registers the release of the Helm chart. It is not part of the
// chart: Helm would delete the releases of earlier charts, which networks still run, and cannot
// install a resource together with its definition.
func newRelease() *cobra.Command {
	r := v1alpha1.Release{Spec: v1alpha1.ReleaseSpec{Current: true}}
	var ledger v1alpha1.LedgerRelease
	c := &cobra.Command{
		Use:   "release",
		Short: "Register a release, unless it exists",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if ledger != (v1alpha1.LedgerRelease{}) {
				r.Spec.Ledger = &ledger
			}
			scheme := runtime.NewScheme()
			if err := v1alpha1.AddToScheme(scheme); err != nil {
				return err
			}
			server, err := config.GetConfig()
			if err != nil {
				return err
			}
			cl, err := client.New(server, client.Options{Scheme: scheme})
			if err != nil {
				return err
			}
			return register(cmd.Context(), cl, &r, cmd.OutOrStdout())
		},
	}
	c.Flags().StringVar(&r.Name, "name", "", "`name` of the release")
	c.Flags().StringVar(&r.Spec.Image, "image", "", "`image` of synod-node")
	c.Flags().StringVar(&r.Spec.HostData, "host-data", "", "`SHA-256` of the binary synod-node in the image, in hex")
	c.Flags().StringVar(&r.Spec.Architecture, "architecture", "amd64", "CPU `architecture`: amd64 or arm64")
	c.Flags().Func("allow", "what nodes prove on AMD SEV-SNP, as a JSON `object`", jsonInto(&r.Spec.Allow))
	c.Flags().StringVar(&ledger.Image, "ledger-image", "", "`image` of synod-ledger")
	c.Flags().StringVar(&ledger.HostData, "ledger-host-data", "", "`SHA-256` of the binary synod-ledger in that image, in hex")
	c.Flags().Func("ledger-allow", "what the nodes of ledgers prove on AMD SEV-SNP, as a JSON `object`", jsonInto(&ledger.Allow))
	return c
}

// jsonInto returns the parser of a flag whose value is JSON, or empty.
func jsonInto(field **runtime.RawExtension) func(string) error {
	return func(text string) error {
		if text == "" {
			return nil
		}
		return json.Unmarshal([]byte(text), field)
	}
}

// register creates a release. If one with this name exists, it stays as it is.
func register(ctx context.Context, c client.Client, r *v1alpha1.Release, out io.Writer) error {
	err := c.Create(ctx, r)
	switch {
	case meta.IsNoMatchError(err):
		return fmt.Errorf("the custom resources of Synod are missing: install them first: %w", err)
	case apierrors.IsAlreadyExists(err):
	case err != nil:
		return fmt.Errorf("register release %s: %w", r.Name, err)
	default:
		fmt.Fprintf(out, "registered release %s: %s\n", r.Name, r.Spec.Image)
		return nil
	}
	var known v1alpha1.Release
	if err := c.Get(ctx, client.ObjectKey{Name: r.Name}, &known); err != nil {
		return fmt.Errorf("read release %s: %w", r.Name, err)
	}
	if known.Spec.Image != r.Spec.Image || known.Spec.HostData != r.Spec.HostData {
		fmt.Fprintf(out, "release %s keeps its image %s, because a release never changes. To use %s, set release.name in the values of the chart\n", r.Name, known.Spec.Image, r.Spec.Image)
	}
	if l, had := r.Spec.Ledger, known.Spec.Ledger; l != nil && (had == nil || had.Image != l.Image || had.HostData != l.HostData) {
		fmt.Fprintf(out, "release %s does not get the image %s for ledgers, because a release never changes. To use it, set release.name in the values of the chart\n", r.Name, l.Image)
	}
	return nil
}
