package seat

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"synod/client"
	"synod/internal/member/records"
	"synod/internal/member/seats"
	"synod/internal/store/founding"
	"synod/internal/store/takeover"
)

// People restore a backup by putting it into restoreDir. While it is there, the host offers it in place of its own
// ledger, even if the service has a quorum. That changes nothing for the other hosts until members have signed the new
// key. The host's own ledger stays among the nodes' directories, so that people can change their minds.

func (h *host) backup() home { return home{dir: filepath.Join(h.Dir, restoreDir)} }

// listBackup describes the backup's files, so that a change of them shows. It returns "" if there is no backup.
func (h *host) listBackup() (list string) {
	for _, name := range []string{LedgerDir, SnapshotsDir} {
		entries, _ := os.ReadDir(h.backup().path(name)) // usually there is no such directory
		for _, e := range entries {
			info, err := e.Info()
			if err == nil {
				list += fmt.Sprintln(e.Name(), info.Size())
			}
		}
	}
	return list
}

// restore takes the next step of a restore. isBusy is false if the round goes on as always.
func (h *host) restore(ctx context.Context, found *survey) (out outcome, isBusy bool, err error) {
	offered := ""
	if h.node != nil {
		offered = h.node.backup
	}
	if offered != "" && found.serving != nil && found.serving.key == h.node.serviceKey() {
		err = h.endRestore()
		return outcome{}, err != nil, err
	}
	list := h.listBackup()
	if offered != "" && offered == list {
		out, err = h.offer(ctx)
		return out, true, err
	}
	if offered != "" {
		h.stopNode("the backup in " + h.backup().dir + " is gone or has changed")
	}
	certificate := h.checkBackup(ctx, found, list)
	if certificate == "" {
		return outcome{}, false, nil
	}
	out, err = h.startRestore(ctx, list, certificate)
	return out, true, err
}

// refusedBackup keeps the host from reading the same files in each round.
type refusedBackup struct {
	list        string
	certificate string   // "" if the files are no backup
	keys        []string // of the services in its ledger
}

// checkBackup returns the certificate of the backup's key, or "". Files that are no backup of this service must not cost
// the seat its node.
func (h *host) checkBackup(ctx context.Context, found *survey, list string) string {
	_, err := os.Lstat(h.backup().dir)
	if err != nil {
		h.refusedBackup = nil
		return ""
	}
	_, err = os.Lstat(h.backup().path(takeover.IncompleteFile))
	if err == nil { // synod backup verify --to writes in place, and verifies last
		return ""
	}
	refused := h.refusedBackup
	if refused != nil && refused.list == list {
		if refused.certificate != "" && h.isOfService(ctx, found, refused.keys) { // a node may not have responded before
			return refused.certificate
		}
		return ""
	}
	certificate, err := h.certificateOfBackup(h.backup())
	if err != nil {
		h.refusedBackup = &refusedBackup{list: list}
		h.say(ctx, slog.LevelWarn, "the backup is not offered: "+err.Error())
		return ""
	}
	keys := keysOf(certificate)
	if h.isOfService(ctx, found, keys) {
		return certificate
	}
	// The host may have missed a recovery, or members may have dropped one. Only this case reads the whole ledger.
	keys = append(keys, keysOf(takeover.Certificates(h.backup().path(LedgerDir))...)...)
	if h.isOfService(ctx, found, keys) {
		return certificate
	}
	h.refusedBackup = &refusedBackup{list, certificate, keys}
	h.say(ctx, slog.LevelWarn, fmt.Sprintf("the backup is not offered: its ledger has no key that this service is known to have had. Remove %s, and fetch a backup of this service", h.backup().dir))
	return ""
}

func keysOf(certificates ...string) (keys []string) {
	for _, certificate := range certificates {
		key, err := client.ServiceIDOf([]byte(certificate))
		if err == nil {
			keys = append(keys, key)
		}
	}
	return keys
}

// isOfService reports whether the service has had one of some keys. Only its nodes know those from before the host's
// first trust file. If the service is lost, a host with a new disk can ask nobody, and has nothing to give up.
func (h *host) isOfService(ctx context.Context, found *survey, keys []string) bool {
	isEmpty := h.node == nil && !h.state.Voted
	if slices.ContainsFunc(keys, h.state.hasTrusted) || isEmpty && found.serving == nil {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, silenceMax)
	defer cancel()
	for _, p := range found.peers {
		isOwn := h.node != nil && p.key == h.node.serviceKey()
		if !isOwn && p != found.serving && !h.state.hasTrusted(p.key) {
			continue
		}
		_, history, _ := seats.HistoryAt(ctx, p.Client) // the next round asks again
		if slices.ContainsFunc(history, func(s *founding.Statement) bool { return slices.Contains(keys, s.Previous.ServiceKey) }) {
			return true
		}
	}
	return false
}

func (h *host) startRestore(ctx context.Context, list, certificate string) (outcome, error) {
	// If people give the restore up, readDisk may take the recovered backup for the newest ledger.
	h.state.Voted = false
	err := h.save()
	if err != nil {
		return outcome{}, err
	}
	backup := h.backup()
	h.stopNode("the host offers the backup in " + backup.dir)
	d, err := h.readDisk()
	if err != nil {
		return outcome{}, err
	}
	dir, err := h.newHome(d, func(dir home) error {
		err := takeover.Chunks(ctx, dir.path(LedgerDir), backup.path(LedgerDir))
		if err != nil {
			return err
		}
		return takeover.NewerSnapshot(ctx, dir.path(SnapshotsDir), dir.path(LedgerDir), certificate, []string{backup.path(SnapshotsDir)})
	})
	if err != nil {
		return outcome{}, fmt.Errorf("take over the backup: %w", err)
	}
	err = h.startRecovery(dir, []byte(certificate))
	if err != nil {
		return outcome{}, err
	}
	h.node.backup = list
	return busy("started a recovery from the backup. To give the restore up, remove %s", backup.dir), nil
}

// endRestore treats the backup as the directory of an earlier node. So it is deleted only if the service has all of it.
func (h *host) endRestore() error {
	homes, err := h.homes()
	if err != nil {
		return err
	}
	err = h.moveBackup(h.homeAfter(homes))
	if err != nil {
		return fmt.Errorf("the backup is restored, but cannot be moved away: %w", err)
	}
	h.node.backup = ""
	return nil
}

// trustRestored replaces the host's copy of the trust file, which requires a transaction that members have dropped.
// The host has renewed that copy by itself, so it must not bind the members. Only the key and the floor change: one party
// may run the restored node, so its list of members counts only once renewTrust has found it signed.
func (h *host) trustRestored(ctx context.Context, service *peer) error {
	ctx, cancel := untilSilent(ctx, stepTimeout)
	defer cancel()
	policy, err := records.TrustFileAfterLoss(ctx, service.Client, h.trust)
	if err != nil {
		return fmt.Errorf("write a trust file for the restored service: %w", err)
	}
	kept := *h.trust.Consortium
	kept.ServiceCertificate, kept.Floor = policy.Consortium.ServiceCertificate, policy.Consortium.Floor
	policy.Consortium = &kept
	return h.saveTrust(policy)
}

// certificateOfBackup returns the certificate of the key that has signed a backup's end.
func (h *host) certificateOfBackup(backup home) (string, error) {
	signer := takeover.LastSigner(backup.path(LedgerDir))
	if signer == "" {
		return "", fmt.Errorf("%s has no signed ledger: remove %s, and make it with synod backup fetch", backup.path(LedgerDir), backup.dir)
	}
	isSigner := func(certificate string) bool {
		key, err := client.ServiceIDOf([]byte(certificate))
		return err == nil && key == signer
	}
	certificate := h.trust.Consortium.ServiceCertificate
	if text, key := backup.certificate(ServiceCertificateFile); key == signer { // a ledger that was set aside
		certificate = string(text)
	}
	if !isSigner(certificate) {
		certificate = takeover.LastCertificate(backup.path(LedgerDir))
	}
	if !isSigner(certificate) {
		return "", fmt.Errorf("neither the backup nor the trust file has the certificate of the backup's key %s: save it as %s, and restart the host", signer, backup.path(ServiceCertificateFile))
	}
	return certificate, nil
}

// learnSeat starts a restore again once its node has told the seat's name, which a node must have from its start.
func (h *host) learnSeat(ctx context.Context, own *client.Client) (outcome, error) {
	ctx, cancel := untilSilent(ctx, silenceMax)
	defer cancel()
	all, err := seats.List(ctx, own)
	if err != nil {
		return outcome{}, err
	}
	seat, has := seats.OfHost(all, h.id())
	if !has {
		return outcome{}, errNoSeatInLedger
	}
	err = h.readRules(ctx, own)
	if err != nil {
		return outcome{}, err
	}
	h.state.Seat, h.state.Seats = seat.Name, all
	h.stopNode("it was started without the name of its seat")
	return busy("the backup gives this host the seat %s", seat.Name), h.save()
}
