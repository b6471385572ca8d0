package entrycmd

import (
	"context"
	"crypto/x509"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/crypto/identity"
	"synod/internal/ledgerapp/entries"
	"synod/internal/ledgerapp/wire"
	"synod/internal/store/keyfile"
)

// filters are the flags that select entries. parse turns a flag's value into that of its query parameter.
var filters = []struct {
	flag, parameter, help string
	parse                 func(string) (string, error)
}{
	{"collection", "collectionId", "only this collection, instead of all", asItIs},
	{"tag", "tag", "only entries with this tag", asItIs},
	{"from", "fromTransactionId", "first transaction, such as 2.41", parseTransaction},
	{"to", "toTransactionId", "last transaction", parseTransaction},
	{"writer", "writer", "only entries of this user: its ID, or the file of its certificate", parseWriter},
	{"since", "since", "only entries from this time on: 2026-05-01 (UTC) or 2026-05-01T12:00:00+02:00", parseTime},
	{"until", "until", "only entries before this time", parseTime},
}

func addFilters(c *cobra.Command) {
	for _, f := range filters {
		c.Flags().StringArray(f.flag, nil, f.help)
	}
}

// selection returns the query of a command's filters.
func selection(cmd *cobra.Command) (url.Values, error) {
	query := url.Values{"maxpagesize": {strconv.Itoa(wire.PageMax)}}
	for _, f := range filters {
		if !cmd.Flags().Changed(f.flag) {
			continue
		}
		values, _ := cmd.Flags().GetStringArray(f.flag) // one empty value gives none
		if len(values) != 1 || values[0] == "" {
			return nil, command.Usagef(cmd, "--%s needs a value, and can be passed only once", f.flag)
		}
		value, err := f.parse(values[0])
		if err != nil {
			return nil, command.Usagef(cmd, "--%s: %w", f.flag, err)
		}
		query.Set(f.parameter, value)
	}
	if !query.Has("collectionId") {
		query.Set("allCollections", "true")
	}
	return query, nil
}

// noteHorizon says if the selected entries may lack some that retention has removed, and reports whether it did.
func noteHorizon(ctx context.Context, env *command.Env, l *entries.Ledger, query url.Values) (noted bool) {
	horizon := l.HorizonIn(ctx, query)
	if horizon > 0 {
		command.Note(env, "retention has removed the entries up to sequence number %d, so the ledger lists only later ones", horizon)
	}
	return horizon > 0
}

func asItIs(text string) (string, error) { return text, nil }

func parseTransaction(text string) (string, error) {
	_, err := synod.ParseTxID(text)
	return text, err
}

func parseTime(text string) (string, error) {
	t, err := command.ParseTime(text)
	return t.Format(time.RFC3339Nano), err
}

// partOfID matches the start of an ID, as the table of a list shows it, or as other commands print it on a terminal.
var partOfID = regexp.MustCompile(`^([0-9A-Fa-f]{2}:){3,30}[0-9A-Fa-f]{0,2}$|^[0-9a-f]{12}$|…$`)

// parseWriter refuses the mistakes that would miss entries, and so give an export that lacks them but is complete.
func parseWriter(text string) (string, error) {
	isNumber := strings.Trim(text, "0123456789") == "" // tokens often have one as their subject
	if partOfID.MatchString(text) && !isNumber {
		return "", fmt.Errorf("%s is only the start of an ID: pass the whole one, as -o json prints it, or the file of the user's certificate", text)
	}
	if _, err := os.Stat(text + "_cert.pem"); err == nil {
		return "", fmt.Errorf("%s would be taken as a token's subject: pass %[1]s_cert.pem for the user with that certificate, or change the directory", text)
	}
	id, cert, err := readUser(text)
	if cert == nil {
		return id, err
	}
	earlier, err := keyfile.EarlierOf(text, cert)
	if err != nil || len(earlier) == 0 {
		return id, err
	}
	ids := []string{id}
	for _, e := range earlier {
		ids = append(ids, wire.Fingerprint(e.Raw))
	}
	return "", fmt.Errorf("%s has been renewed, and each certificate is a writer of its own: run the command for each of these IDs: %s", text, strings.Join(slices.Compact(ids), " "))
}

// readUser returns the ID and the certificate of the user in a file. Any other text is an ID itself.
func readUser(text string) (string, *x509.Certificate, error) {
	// A file must not stand in for the ID that is its name, so only the usual extensions count.
	if !slices.Contains([]string{".pem", ".crt", ".cer"}, strings.ToLower(filepath.Ext(text))) {
		return text, nil, nil
	}
	pem, err := textfile.ReadPEM(text)
	if err != nil {
		return "", nil, err
	}
	cert, err := identity.ParseCertPEM(pem)
	if err != nil {
		return "", nil, fmt.Errorf("%s: %w", text, err)
	}
	return wire.Fingerprint(cert.Raw), cert, nil
}
