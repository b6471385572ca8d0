package command

import (
	"errors"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/crypto/trusted"
	"synod/internal/member/pemfile"
	"synod/internal/trust/evidence"
)

// Trust has the files that say which service a command trusts. If both are set, the service must satisfy both.
type Trust struct {
	ServiceCert string // a pin, which follows no recovery
	Policy      string // a trust file, or another policy file

	successions string // see AddSuccessions
	command     *cobra.Command
	env         *Env

	// Each file is read once, because it can be a pipe.
	policy     *evidence.Policy
	policyText []byte
	pinText    []byte
}

// CertUsage is the usual help of --service-cert.
const CertUsage = "the service's certificate, PEM"

// NewTrust adds --service-cert with this help, and --policy. If the help is empty, it adds only --policy.
func NewTrust(env *Env, c *cobra.Command, certUsage string) *Trust {
	t := &Trust{}
	t.addFlags(env, c, certUsage)
	return t
}

func (t *Trust) addFlags(env *Env, c *cobra.Command, certUsage string) {
	t.command, t.env = c, env
	if certUsage != "" {
		c.Flags().StringVar(&t.ServiceCert, "service-cert", env.Getenv("SYNOD_SERVICE_CERT"), certUsage+" (SYNOD_SERVICE_CERT)")
	}
	c.Flags().StringVar(&t.Policy, "policy", env.Getenv("SYNOD_POLICY"), "trust file, which follows the recoveries that members sign, or another policy file (SYNOD_POLICY)")
	c.PreRunE = func(*cobra.Command, []string) error { return t.Resolve() }
}

// Resolve runs before the command. It lets a flag that names the service replace both variables.
// They are only defaults, and after a recovery SYNOD_SERVICE_CERT is often outdated.
func (t *Trust) Resolve() error {
	flags := t.command.Flags()
	byCert, byPolicy := flags.Changed("service-cert"), flags.Changed("policy")
	// During a recovery, members fetch by its fingerprint a key that has no succession yet.
	byFingerprint := flags.Changed("fingerprint")
	switch {
	case flags.Lookup("policy").Annotations[ownPolicy] != nil, (byCert || byFingerprint) && !byPolicy:
		t.Policy = ""
	case byPolicy && !byCert && t.ServiceCert != "":
		policy, err := t.ReadPolicy()
		if err != nil {
			return err
		}
		// A policy that names only code still needs the variable for the key.
		if IsTrustFile(policy) {
			t.ServiceCert = ""
		}
	}
	return nil
}

// ownPolicy is the annotation of a flag that OwnPolicy has replaced.
const ownPolicy = "own"

// OwnPolicy gives --policy to a command that talks to a key which has no succession yet. Its connection then
// trusts only --service-cert. Call it after NewConn.
func OwnPolicy(c *cobra.Command, file *string, usage string) {
	own := pflag.NewFlagSet("", pflag.ContinueOnError)
	own.StringVar(file, "policy", *file, usage)
	flag := c.Flags().Lookup("policy")
	*flag = *own.Lookup("policy")
	flag.Annotations = map[string][]string{ownPolicy: {"true"}}
}

// Given reports whether the user has named a file.
func (t *Trust) Given() bool { return t.ServiceCert != "" || t.Policy != "" }

// ReadPolicy returns the policy, or nil if there is none.
func (t *Trust) ReadPolicy() (_ *evidence.Policy, err error) {
	if t.policy == nil {
		t.policy, t.policyText, err = readPolicy(t.env, t.Policy)
	}
	return t.policy, err
}

// UsePolicy takes a policy that is a part of another file, as if the user had passed it with --policy.
func (t *Trust) UsePolicy(file string, policy *evidence.Policy, text []byte) {
	t.Policy, t.policy, t.policyText = file, policy, text
}

// IsTrustFile reports whether a policy, which may be nil, names the members.
func IsTrustFile(policy *evidence.Policy) bool { return policy != nil && policy.Consortium != nil }

// Read returns the contents of both files. That of a file which is not named is nil.
func (t *Trust) Read() (pin, policy []byte, err error) {
	_, err = t.ReadPolicy()
	if err == nil && t.ServiceCert != "" && t.pinText == nil {
		t.pinText, err = pemfile.ReadServiceCert(t.ServiceCert)
	}
	return t.pinText, t.policyText, err
}

// Pins returns the services of --service-cert, or none without that file.
func (t *Trust) Pins() (trusted.List, error) {
	text, _, err := t.Read()
	if err != nil || t.ServiceCert == "" {
		return nil, err
	}
	pins, err := trusted.ParseList(text)
	return pins, textfile.Named(t.ServiceCert, err)
}

// ClientOptions returns the options that say which service a client trusts.
func (t *Trust) ClientOptions() ([]client.Option, error) {
	if !t.Given() {
		return nil, client.ErrNoServiceCertificate
	}
	pin, policy, err := t.Read()
	if err != nil {
		return nil, err
	}
	var opts []client.Option
	if t.ServiceCert != "" {
		opts = append(opts, client.WithServiceCertificate(pin))
	}
	if t.Policy != "" {
		opts = append(opts, client.WithPolicy(policy))
	}
	return opts, nil
}

// dropPinHint says how to go on if a pin has refused the key to which a trust file leads.
const dropPinHint = "to follow the recoveries that members have signed, use the trust file alone: leave out --service-cert, and unset SYNOD_SERVICE_CERT"

// WithPinHint adds that advice to a client's error, if it applies.
func (t *Trust) WithPinHint(err error) error {
	refused, ok := errors.AsType[*client.IdentityError](err)
	if ok && refused.Reason == client.ReasonChanged && t.ServiceCert != "" && IsTrustFile(t.policy) {
		return hint.Add(err, dropPinHint)
	}
	return err
}
