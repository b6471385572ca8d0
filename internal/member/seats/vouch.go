package seats

import (
	"context"
	"crypto/x509"
	"errors"
	"slices"

	"synod/client"
	"synod/internal/consortium/delegation"
	"synod/internal/crypto/trusted"
	"synod/internal/member/candidate"
	"synod/internal/member/state"
	"synod/internal/store/founding"
)

// HostStatements returns those that a host has yet to sign for a recovery. cl must lead to the host's own node.
//
// Keepers demand one for each recovery since their last poll, and a second power cut may have come before the
// host could vouch. So this also covers the recoveries just before, if they never opened. One that did may be a copy.
func HostStatements(ctx context.Context, cl *client.Client, host *x509.Certificate) ([][]byte, error) {
	return dueStatements(ctx, cl, host, delegation.Vouch)
}

// BackupStatements is HostStatements for a node that has read a backup.
func BackupStatements(ctx context.Context, cl *client.Client, host *x509.Certificate) ([][]byte, error) {
	return dueStatements(ctx, cl, host, delegation.VouchForBackup)
}

func dueStatements(ctx context.Context, cl *client.Client, host *x509.Certificate, vouch func(*x509.Certificate, string, string) ([]byte, error)) ([][]byte, error) {
	answer, err := state.FetchFoundings(ctx, cl)
	if err != nil {
		return nil, err
	}
	messages, err := candidate.Messages(ctx, cl)
	if err != nil {
		return nil, err
	}
	recoveries := sinceLastOpening(&answer)
	if len(recoveries) == 0 {
		return nil, errors.New("the node has not recovered a service, so there is no new key to sign: pass the --url of the recovering node")
	}
	var due [][]byte
	for _, s := range recoveries {
		if delegation.Vouched(messages, []string{trusted.Fingerprint(host)}, s.Previous.ServiceKey, s.ServiceKey) {
			continue
		}
		statement, err := vouch(host, s.Previous.ServiceKey, s.ServiceKey)
		if err != nil {
			return nil, err
		}
		due = append(due, statement)
	}
	return due, nil
}

// sinceLastOpening returns the newest recoveries that began with the same shares. Each opening replaces these.
func sinceLastOpening(answer *founding.Answer) []*founding.Statement {
	var found []*founding.Statement
	for _, row := range slices.Backward(append(answer.Earlier, answer.Current)) {
		if row == nil {
			break
		}
		s, err := founding.Parse(row.Statement)
		if err != nil || s.Kind != founding.Recovery || s.Previous == nil || (found != nil && s.Tables.Shares != found[0].Tables.Shares) {
			break
		}
		found = append(found, s)
	}
	return found
}
