package attestcmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/sha256hex"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/cli/constitutioncmd"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/trusted"
	"synod/internal/member/appdiff"
	"synod/internal/script/bundle"
	"synod/internal/store/founding"
	"synod/internal/trust/evidence"
	"synod/internal/verify/release"
)

// policySources are what a policy file can be made from.
type policySources struct {
	release, container, constitution []string
	app                              string
}

func newAttestPolicy(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "policy [URL] [--release FILE]... [--out FILE]",
		Short: "Write a policy file: the values that you accept from nodes",
		Long: `Writes a file for "synod identity verify --policy" and "synod attest verify
--policy". It is JSON with a comment for each value: review it, and keep it in
version control.

From a running service (URL), the file records what runs now: the service's key,
the code of its nodes, what may join, the constitution and the application. This
does not prove that any of it is right. Compare the values with their publishers,
or make them yourself from files that you trust:

  --release          an archive of a release or a binary: its SHA-256 is the host
                     data of virtual nodes. They prove nothing, so use this for
                     development only
  --security-policy  a container's security policy (text or base64): its SHA-256
                     is the host data on AMD SEV-SNP
  --constitution     the files of the constitution, in the order of a node's
                     constitution_files, or the name of one that comes with Synod
  --app              the application: a directory with app.json, or a bundle

With URL and files, values from files replace those of the service.`,
		Example: `  synod attest policy https://127.0.0.1:8000 --out policy.json
  synod attest policy --security-policy policy.rego --constitution default --app dist/bundle.json`,
		Args: command.Args(cobra.MaximumNArgs(1)),
	}
	f := c.Flags()
	var s policySources
	n := &command.Conn{}
	trust := command.NewTrust(env, c, "the service's certificate, PEM; without it or --policy, the file records the key that the node reports")
	f.DurationVar(&n.Timeout, "timeout", command.DefaultTimeout, "time limit")
	f.StringArrayVar(&s.release, "release", nil, "archive of a release, or a binary; may be repeated")
	f.StringArrayVar(&s.container, "security-policy", nil, "security policy of a container; may be repeated")
	f.StringArrayVar(&s.constitution, "constitution", nil, "file or name of the constitution; may be repeated")
	f.StringVar(&s.app, "app", "", "directory or bundle of the JavaScript application")
	out := f.String("out", "", "where to write the file (default standard output)")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		p := &evidence.Policy{}
		switch {
		case len(a) > 0:
			n.URL, n.Trust = a[0], *trust
			var err error
			if p, err = recordPolicy(cmd.Context(), n, env); err != nil {
				return err
			}
			p.Comment = "Recorded from " + n.URL + ". Nothing proves that these values are right: compare each one with its publisher's."
			fmt.Fprintln(env.Stderr, "warning: the file records what runs now, and does not prove that it is right: compare each value with its publisher")
		case f.Changed("policy"):
			return command.Usagef(cmd, "--policy names the service to record: pass the address of a node too")
		case len(s.release)+len(s.container)+len(s.constitution) == 0 && s.app == "":
			return command.Usagef(cmd, "pass the address of a node, or files with --release, --security-policy, --constitution or --app")
		}
		if err := s.add(cmd, env, p); err != nil {
			return err
		}
		if warning := p.Warning(); warning != "" {
			fmt.Fprintln(env.Stderr, "warning:", warning)
		}
		text, err := p.Encode()
		if err != nil {
			return err
		}
		if *out == "" {
			_, err = env.Raw().Write(text)
			return err
		}
		if err := command.Save(env.Stderr, *out, text); err != nil {
			return err
		}
		_, err = fmt.Fprintf(env.Stdout, "wrote %s\n", *out)
		return err
	}
	return c
}

// recordPolicy returns what a running service shows.
func recordPolicy(ctx context.Context, n *command.Conn, env *command.Env) (*evidence.Policy, error) {
	responses, _, err := Fetch(ctx, n, nil)
	if err != nil {
		return nil, err
	}
	services, err := n.Pins()
	if err != nil {
		return nil, err
	}
	if n.Policy != "" { // it only names the service here, because the new file is to replace its code
		service, err := n.Identify(ctx)
		if err != nil {
			return nil, err
		}
		services = trusted.List{service}
	}
	options := evidence.Options{Roots: env.Roots, AllowVirtual: true, AllowOutOfDate: true}
	if err := refusal(evidence.Service(responses, evidence.Trusted{Services: services}, options)); err != nil {
		return nil, err
	}
	p, err := evidence.Record(responses, options)
	if errors.As(err, new(*evidence.NodeError)) {
		return nil, command.Unverified(err)
	}
	return p, err
}

// add adds the values of files. Those of one kind replace what the policy has.
func (s *policySources) add(cmd *cobra.Command, env *command.Env, p *evidence.Policy) error {
	if len(s.release) > 0 {
		p.Virtual = &evidence.Code{Measurements: []evidence.Value{{Value: attest.VirtualMeasurement, Comment: "all virtual nodes have this text"}}}
		fmt.Fprintln(env.Stderr, "warning: the SHA-256 of a binary is evidence on virtual nodes only, and they prove nothing")
	}
	for _, name := range s.release {
		binaries, err := release.Binaries(name)
		if err != nil {
			return err
		}
		for _, binary := range binaries {
			comment := "SHA-256 of " + binary.Name
			if binary.Name != filepath.Base(name) {
				comment += " in " + filepath.Base(name)
			}
			p.Virtual.HostData = append(p.Virtual.HostData, evidence.Value{Value: binary.SHA256, Comment: comment})
		}
	}
	if len(s.container) > 0 {
		if p.SNP == nil {
			p.SNP = &evidence.SNP{Code: evidence.Code{Measurements: []evidence.Value{}}, TCB: []evidence.TCB{}} // to be filled in
		}
		p.SNP.HostData = nil
		if p.SNPEarlier != nil {
			p.SNPEarlier.HostData = []evidence.Value{}
		}
	}
	for _, name := range s.container {
		digest, err := securityPolicyDigest(name)
		if err != nil {
			return err
		}
		p.SNP.HostData = append(p.SNP.HostData, evidence.Value{Value: digest, Comment: "SHA-256 of the security policy " + filepath.Base(name)})
	}
	if len(s.constitution) > 0 {
		files, err := constitutioncmd.Read(cmd, s.constitution)
		if err != nil {
			return err
		}
		var names []string
		for _, f := range files {
			names = append(names, path.Base(f.Name))
		}
		digest := founding.ConstitutionDigest(constitutioncmd.Join(files)) // as nodes join them
		p.Constitution = []evidence.Value{{Value: digest, Comment: "SHA-256 of " + strings.Join(names, ", ")}}
		p.ConstitutionEarlier = nil // the host may have chosen these
	}
	if s.app == "" {
		return nil
	}
	built, err := bundle.Load(s.app)
	if err != nil {
		return err
	}
	version, err := appdiff.FromBundle(built.Bundle)
	if err != nil {
		return err
	}
	digest, err := version.Digest()
	if err != nil {
		return err
	}
	p.Application = []evidence.Value{{Value: digest, Comment: "digest of " + filepath.Base(s.app)}}
	return nil
}

// securityPolicyDigest returns the host data of a container with a security policy. Templates of
// Azure have the policy in base64; the digest is that of the text.
func securityPolicyDigest(name string) (string, error) {
	b, err := textfile.ReadBytes(name, textfile.SizeMax)
	if err != nil {
		return "", fmt.Errorf("read security policy: %w", err)
	}
	if text, ok := evidence.Decode(strings.TrimSpace(string(b))); ok && bytes.HasPrefix(bytes.TrimSpace(text), []byte("package ")) {
		b = text
	}
	return sha256hex.Sum(b), nil
}
