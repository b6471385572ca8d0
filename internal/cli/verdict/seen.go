package verdict

import (
	"errors"
	"fmt"
	"io"
	"io/fs"

	"synod"
	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/verify/ledgercheck"
)

// Lacks returns the newest transaction that the user's saved state has of a ledger's key, if the signed entries lack
// it, and otherwise zero. That is no failure: each backup is older than the service.
func Lacks(env *command.Env, key *string, signed *ledgercheck.Signed) synod.TxID {
	if key == nil || env.State() == "" {
		return synod.TxID{}
	}
	newest, err := newestSeen(env, *key)
	if err != nil {
		command.Warn(env, "the files were not compared with what you have seen of the service: %s", err)
	}
	if !errors.As(signed.Contains(newest), new(*ledgercheck.MissingTransaction)) {
		return synod.TxID{}
	}
	return newest
}

func newestSeen(env *command.Env, key string) (synod.TxID, error) {
	seen, err := env.State().Seen(key)
	if err != nil {
		return synod.TxID{}, err
	}
	ofEntries, err := client.ReadState(command.EntryStateFile(env, key))
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission):
		return seen.Committed, nil
	case err == nil && ofEntries.Root.TxID.SeqNo > seen.Committed.SeqNo:
		return ofEntries.Root.TxID, nil
	}
	return seen.Committed, err
}

// PrintLacks prints the result of Lacks, unless that is zero.
func PrintLacks(w io.Writer, seen synod.TxID) {
	if !seen.IsZero() {
		_, _ = fmt.Fprintf(w, "lacks     transaction %s, which you have seen committed: these files are not the whole ledger\n", seen)
	}
}
