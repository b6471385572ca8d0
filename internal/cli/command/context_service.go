package command

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/contexts"
	"synod/internal/member/pemfile"
	"synod/internal/trust/succession"
)

// address returns the address that the user has given, or "".
func (v *invocation) address() string {
	if strings.Contains(v.cmd.Use, "[URL]") && len(v.args) > 0 {
		return cmp.Or(v.args[0], DefaultURL)
	}
	if v.cmd.Flags().Changed("url") {
		return cmp.Or(v.given("url", "SYNOD_URL"), DefaultURL)
	}
	return v.env.Getenv("SYNOD_URL")
}

// trustFiles returns the files with which the user has named a service. As in Trust.Resolve, flags replace variables.
func (v *invocation) trustFiles() (cert, policy string) {
	cert, policy = v.given("service-cert", "SYNOD_SERVICE_CERT"), v.given("policy", "SYNOD_POLICY")
	flags := v.cmd.Flags()
	if flags.Changed("service-cert") && !flags.Changed("policy") {
		policy = ""
	}
	return cert, policy
}

func (v *invocation) hasTrust() bool {
	cert, policy := v.trustFiles()
	// In a recovery, --fingerprint names the next key, and the context the lost one.
	byFingerprint := v.isBelow("identity") && v.cmd.Flags().Changed("fingerprint")
	return cert != "" || policy != "" || byFingerprint
}

// means reports whether the command is about the context's service. A current context is also seen by scripts that
// know nothing of it, so it applies only where the command line says nothing else.
func (v *invocation) means(c *contexts.Context) bool {
	address := v.address()
	elsewhere := address != "" && strings.TrimSuffix(address, "/") != strings.TrimSuffix(c.URL, "/")
	switch {
	case v.isBelow("attest policy") && address == "": // it then reads only files
		return false
	case v.named:
		// At another address, the context's trust refuses another service before a key is used.
		return !elsewhere || !v.hasTrust() || v.trustsSame(c)
	case v.readsBackupItself():
		return !v.hasTrust()
	case namesServer(v.cmd): // the first argument is a network, or one of the server's stores
		return v.env.used.relied && len(v.args) > 0 && v.args[0] == c.Managed.Network
	case address == "":
		return !v.hasTrust() || v.trustsSame(c)
	case v.hasTrust():
		return false
	case v.isBelow("identity verify", "identity audit"): // an impostor at the context's address must not pass as consistent
	case v.isBelow("identity", "attest", "monitor"): // these are complete with an address
		return false
	}
	return !elsewhere || v.isNodeOf(c, address)
}

// readsBackupItself reports whether the command verifies a file or a store's address, for which no server supplies a key.
func (v *invocation) readsBackupItself() bool {
	if !v.isBelow("backup verify") || len(v.args) == 0 {
		return false
	}
	return len(v.args) == 1 || (strings.ContainsAny(v.args[0], `:/\.`) && !strings.HasPrefix(v.args[0], "store:"))
}

// trustsSame reports whether the user's own files name the context's service, and no other.
func (v *invocation) trustsSame(c *contexts.Context) bool {
	cert, policy := v.trustFiles()
	own, known := serviceKeys(v.env, cert, policy), serviceKeys(v.env, c.ServiceCert, c.Policy)
	return len(own) > 0 && !slices.ContainsFunc(own, func(key string) bool { return !slices.Contains(known, key) })
}

// isNodeOf asks a node, without credentials, whether it has the key of the context's service.
func (v *invocation) isNodeOf(c *contexts.Context, address string) bool {
	if flagOf(v.cmd, "SYNOD_URL") == nil { // an offline command connects to nothing
		return false
	}
	ctx, cancel := context.WithTimeout(v.cmd.Context(), DefaultTimeout)
	defer cancel()
	node, err := DialUnknown(ctx, address)
	if err != nil {
		return false
	}
	defer node.Close()
	key, err := client.ServiceIDOf(node.ServiceCertificate())
	return err == nil && slices.Contains(serviceKeys(v.env, c.ServiceCert, c.Policy), key)
}

// serviceKeys returns the fingerprints in two files. It skips a file that it cannot read, which the command then
// reports, and a pipe, which can be read only once.
func serviceKeys(env *Env, certFile, policyFile string) (keys []string) {
	if IsRegularFile(certFile) {
		pins, _ := pemfile.ReadTrusted(certFile)
		for _, pin := range pins {
			keys = append(keys, pin.Fingerprint())
		}
	}
	if IsRegularFile(policyFile) {
		policy, err := ReadPolicy(env, policyFile)
		if err != nil {
			return keys
		}
		for _, service := range policy.Service {
			keys = append(keys, service.Value)
		}
	}
	return keys
}

// IsRegularFile reports whether a file exists, and can be read more than once.
func IsRegularFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}

func (v *invocation) applyService(c *contexts.Context) error {
	used := &v.env.used
	if !v.means(c) {
		v.explainUnused(c)
		return nil
	}
	used.service = c
	used.relied = v.named || (v.address() == "" && !v.hasTrust())
	variables := map[string]string{"SYNOD_URL": c.URL}
	cert, policy := v.trustFiles()
	switch {
	case !v.hasTrust():
		used.trust = true
		variables["SYNOD_SERVICE_CERT"], variables["SYNOD_POLICY"] = c.ServiceCert, c.Policy
	case cert == "" && policy != "" && len(serviceKeys(v.env, "", policy)) == 0:
		// A policy that names only code would let the context's key sign for any service with that code.
		if c.ServiceCert == "" {
			return Usagef(v.cmd, "%s names no service, and would replace the trust file of the context %s: also pass --service-cert", policy, c.Name)
		}
		variables["SYNOD_SERVICE_CERT"] = c.ServiceCert
	}
	err := v.fill(variables)
	if err == nil && used.trust {
		err = v.adoptTrust(c)
	}
	if err != nil {
		return err
	}
	return v.applyKeys(c)
}

func (v *invocation) explainUnused(c *contexts.Context) {
	switch {
	case flagOf(v.cmd, "SYNOD_URL") == nil:
	case v.named:
		Warn(v.env, "the context %s is not used, because flags or variables name another service, at %s", c.Name, v.address())
	default:
		v.env.used.note = fmt.Sprintf("the current context was not used, because flags or variables name the service. To combine them, pass --context %s", c.Name)
	}
}

// adoptTrust checks that the context's files are still there, and tells the user of an offline command about them.
func (v *invocation) adoptTrust(c *contexts.Context) error {
	for flag, file := range map[string]string{"--service-cert": c.ServiceCert, "--policy": c.Policy} {
		if file != "" && !IsRegularFile(file) {
			return hint.Add(fmt.Errorf("the context %s trusts %s, but that file is gone", c.Name, file),
				fmt.Sprintf("if it has moved, run: synod context update %s %s FILE", c.Name, flag))
		}
	}
	successions := v.cmd.Flags().Lookup("successions")
	if successions == nil {
		return nil
	}
	Note(v.env, "trusting %s, from the context %s", cmp.Or(c.Policy, c.ServiceCert), c.Name)
	saved := successionsFile(v.env, c)
	if successions.Changed || c.Policy == "" || !IsRegularFile(saved) {
		return nil
	}
	return setValues(successions, saved)
}

func successionsFile(env *Env, c *contexts.Context) string {
	return filepath.Join(contexts.Open(env.State()).Dir(c.Name), "successions.json")
}

// keepSuccessions saves the statements that have led the context's trust file to a recovered service. Without
// them, offline commands would refuse its receipts. They check each signature again.
func (e *Env) keepSuccessions(list []byte) {
	_, err := succession.ParseList(list)
	if !e.used.trust || err != nil {
		return
	}
	err = contexts.SaveFile(successionsFile(e, e.used.service), list)
	if err != nil {
		Warn(e, "the successions were not saved, so offline commands need --successions: %v", err)
	}
}
