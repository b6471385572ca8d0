package activate

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path"
	"path/filepath"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/consortium/charter"
	"synod/internal/consortium/readers"
	"synod/internal/member/activation"
	"synod/internal/trust/evidence"
)

const (
	codeNotNamed = "the service runs on hardware, but no policy of yours lists the allowed code, so nothing proves which code has its keys"
	nameTheCode  = "pass one with --policy; see docs/security/attestation.md"
)

// Expected is what members compare a service with. A request that is signed elsewhere carries it to synod proposal submit.
type Expected struct {
	Members       []charter.Own `json:"members"`
	Charter       []byte        `json:"charter,omitempty"`
	AcceptChanges string        `json:"accept_changes,omitempty"`
	// NoCharter ignores the saved charters, and accepts code that no policy lists.
	NoCharter bool `json:"no_charter,omitempty"`
	// Policy is as in charter.Input.
	Policy *evidence.Policy `json:"-"`
}

// Own describes a member by the files with its name.
func Own(env *command.Env, name string, id synod.MemberID) charter.Own {
	keys, skipped := ownKeys(env, name, id)
	if skipped != nil {
		command.Warn(env, "an encryption key of yours is not compared: %s", skipped)
	}
	return charter.Own{Name: filepath.Base(name), ID: id, EncryptionKeys: keys}
}

// ownKeys neither asks nor runs anything for a member who signs elsewhere, which has no ID here.
func ownKeys(env *command.Env, name string, id synod.MemberID) (map[string]string, error) {
	if id == "" {
		return activation.KeysBeside(name)
	}
	key, err := env.Keys().Open(name)
	if err != nil {
		return nil, err
	}
	return key.EncryptionKeys()
}

// Check returns an error unless the members may activate. It writes only to standard error, because
// standard output has the command's result.
func Check(ctx context.Context, env *command.Env, cl *client.Client, address string, want Expected) (*activation.Checked, error) {
	var store activation.Store
	if !want.NoCharter {
		store = activation.NewStore(env.State())
	}
	checked, err := store.Check(ctx, cl, address, charter.Input{
		Members: want.Members, Charter: want.Charter, Policy: want.Policy, AcceptChanges: want.AcceptChanges, Roots: env.Roots,
	})
	if errors.Is(err, charter.ErrNoMember) { // the service would refuse the acknowledgement in the same way
		err = synod.Errorf(http.StatusUnauthorized, synod.CodeInvalidAuthenticationInfo, "%s", err)
		return nil, hint.Add(err, "compare with synod member list. Members add a new one with synod member add")
	}
	if err != nil {
		return nil, err
	}
	if checked.Saved != nil && want.Charter == nil {
		fmt.Fprintf(env.Stderr, "charter: %s, of %s\n", checked.Saved.File(), path.Base(checked.Saved.Network))
	}
	if err := Report(env, checked.Result); err != nil {
		return nil, err
	}
	err = checkCode(ctx, env, cl, want, checked)
	if err != nil {
		return nil, err
	}
	fmt.Fprintln(env.Stderr, checked.Verdict)
	showReaders(env, activation.Readers(ctx, cl, checked.Sealing), want.Members)
	return checked, nil
}

// checkCode refuses hardware whose code nobody has checked. The member would believe in that hardware, and let the host choose the code.
func checkCode(ctx context.Context, env *command.Env, cl *client.Client, want Expected, checked *activation.Checked) error {
	if checked.CodeCompared || want.Policy.NamesCode() {
		return nil
	}
	unchecked := command.Unverified(errors.New(codeNotNamed))
	if checked.FoundedOnHardware {
		return hint.Add(unchecked, nameTheCode)
	}
	if !activation.ClaimsHardware(ctx, cl) {
		return nil
	}
	if !want.NoCharter && !checked.ActivatedBefore {
		return hint.Add(unchecked, nameTheCode+". To trust the host with the code instead, activate with --charter none")
	}
	command.Warn(env, "%s: %s", codeNotNamed, nameTheCode)
	return nil
}

// Report returns the error for a result that is not accepted. Of another, it prints all but the verdict.
func Report(env *command.Env, result *charter.Result) error {
	for _, text := range result.Warnings {
		command.Warn(env, "%s", text)
	}
	if !result.Accepted {
		advice := result.Hint
		if result.Changes != "" {
			advice += ". If so, run synod member activate with --accept-changes " + result.Changes
		}
		return hint.Add(command.Unverified(result.Err()), advice)
	}
	for _, d := range result.Differences {
		command.Warn(env, "not as in the charter: %s", d)
	}
	for _, what := range result.NotCompared {
		fmt.Fprintf(env.Stderr, "not compared: %s\n", what)
	}
	return nil
}

// showReaders says who holds shares, how many open the data, and who ever could.
func showReaders(env *command.Env, answer *readers.Answer, members []charter.Own) {
	fmt.Fprint(env.Stderr, answer.Text(readers.TopicShares, readers.TopicOperator))
	for _, key := range answer.Keys {
		for _, m := range members {
			if key.Member == m.MemberID() && key.Until != 0 && !m.Has(key.Fingerprint) {
				command.Warn(env, "until transaction %d, the service had the encryption key %s for you. If that was not yours, somebody else may hold a share in your name", key.Until, key.Fingerprint)
			}
		}
	}
}

// Finish keeps what members need later. The activation is committed by now, so a failure is only a warning.
func Finish(ctx context.Context, env *command.Env, cl *client.Client, checked *activation.Checked) {
	if err := checked.BeginRecords(ctx, env.State(), cl); err != nil {
		command.Warn(env, "the list of members, which you need to sign a recovery, was not saved: %s", err)
	}
	if err := checked.Activated(); err != nil {
		command.Warn(env, "the activation was not noted beside the charter, so the next one compares it again: %s", err)
	}
}

// ReadCharter reads a charter's file, and returns its text too.
func ReadCharter(env *command.Env, file string) (*charter.Charter, []byte, error) {
	text, err := command.ReadInput(env, file)
	if err != nil {
		return nil, nil, fmt.Errorf("read the charter: %w", err)
	}
	parsed, err := charter.Parse(text)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", command.InputName(file), err)
	}
	return parsed, text, nil
}
