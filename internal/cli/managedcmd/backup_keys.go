package managedcmd

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/crypto/trusted"
	"synod/internal/managed/backup"
	"synod/internal/managed/model"
	"synod/internal/member/pemfile"
	"synod/internal/verify/ledgercheck"
)

const backupCertHelp = "the service's certificate at the time of the backup, or a file with its endorsed earlier keys, PEM"

// backupKeys are the keys that the user has given for a backup. The zero value stands for none.
type backupKeys struct {
	list trusted.List
	file *ledgercheck.TrustFile // if set, list has the newest key that it proves without the ledger
	// source names the file, and what has named it: SYNOD_SERVICE_CERT may be set for another network.
	source string
}

func readBackupTrust(cmd *cobra.Command, trust *command.Trust) (backupKeys, error) {
	file, err := trust.TrustFile(cmd.Context())
	if err != nil {
		return backupKeys{}, err
	}
	if file == nil {
		return readBackupKeys(cmd, trust.ServiceCert)
	}
	keys := backupKeys{file: file, source: "the trust file " + trust.Policy}
	service, err := file.Service()
	if err == nil { // otherwise the successions in the ledger may still lead to a key, and an empty list matches none
		keys.list = trusted.List{service}
	}
	return keys, nil
}

// earlier returns the key with a fingerprint, if it is from before a recovery and counts only for some transactions.
func (k backupKeys) earlier(fingerprint string) (trusted.Earlier, bool) {
	if k.file != nil && len(k.file.Pins) > 0 {
		return trusted.Earlier{}, false
	}
	for _, key := range ledgercheck.EarlierOf(k.list) {
		if key.Fingerprint() == fingerprint {
			return key, true
		}
	}
	return trusted.Earlier{}, false
}

func readBackupKeys(cmd *cobra.Command, file string) (backupKeys, error) {
	if file == "" {
		return backupKeys{}, nil
	}
	from := "SYNOD_SERVICE_CERT"
	if cmd.Flags().Changed("service-cert") {
		from = "--service-cert"
	}
	list, err := pemfile.ReadTrusted(file)
	if err != nil {
		return backupKeys{}, fmt.Errorf("%s: %w", from, err)
	}
	return backupKeys{list: list, source: fmt.Sprintf("%s (%s)", file, from)}, nil
}

// compare checks that the signer which the server has found is one of the user's keys, if there are any.
func (k backupKeys) compare(signer *model.BackupSigner) error {
	switch {
	case k.source == "":
		return nil
	case signer.ServiceKey == "":
		return command.Unverified(errors.New("the server does not say who has signed the backup: run synod backup verify with the store's address"))
	case !k.list.HasKey(signer.ServiceKey):
		err := k.coveredByEarlier(signer)
		if err != nil {
			return k.refusal(fmt.Errorf("%w: %w", backup.ErrUnexpected, err))
		}
	}
	signer.Trusted = &signer.ServiceKey
	return nil
}

// coveredByEarlier checks that the signer is an earlier key, which counts for the backup's last transaction.
func (k backupKeys) coveredByEarlier(signer *model.BackupSigner) error {
	key, found := k.earlier(signer.ServiceKey)
	if !found {
		return fmt.Errorf("the key %.64q has signed it", signer.ServiceKey)
	}
	last, err := synod.ParseTxID(signer.SignedUpTo)
	if err != nil {
		return errors.New("an earlier key has signed it, and the server does not say up to which transaction: run synod backup verify")
	}
	return key.Covers(last)
}

// refusal explains an error that wraps backup.ErrUnexpected.
func (k backupKeys) refusal(err error) error {
	if errors.As(err, new(*ledgercheck.MissingTransaction)) {
		return hint.Add(command.Unverified(err), "this backup is older than that transaction, was cut, or is of another history: verify a later backup")
	}
	if k.file != nil {
		return hint.Add(command.Unverified(err), "check that "+k.source+" is of this network, and use it without --service-cert. "+
			"After a recovery, members must have signed (synod trust sign): pass the address of a node with --successions")
	}
	if k.source != "" {
		err = fmt.Errorf("%w. The trusted certificate is that in %s, with the key %.300s", err, k.source, k.list)
	}
	return hint.Add(command.Unverified(err), "if the service was recovered or restored, pass your own copy of its certificate from the time of the backup. "+
		"If the recovery has kept all of the backup, you can also pass the file from synod identity history NETWORK --service-cert PRESENT_CERT --out FILE. "+
		"Otherwise the certificate is another network's, or the backup was replaced")
}

// explain gives the error of a verification its exit code and its hint.
func (k backupKeys) explain(err error) error {
	switch {
	case errors.Is(err, backup.ErrUnexpected):
		return k.refusal(err)
	case errors.Is(err, backup.ErrDamaged):
		return hint.Add(command.Unverified(err), "keep the remaining files, and restore from another backup")
	}
	return err
}
