package seat

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"synod/client"
	"synod/internal/member/records"
	"synod/internal/member/seats"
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
	certificate := h.checkBackup(ctx, list)
	if certificate == "" {
		return outcome{}, false, nil
	}
	out, err = h.startRestore(ctx, list, certificate)
	return out, true, err
}

// checkBackup returns the certificate of the backup's key, or "". Files that are no backup must not cost the seat its node.
func (h *host) checkBackup(ctx context.Context, list string) string {
	_, err := os.Lstat(h.backup().dir)
	if err != nil {
		h.refusedBackup = nil
		return ""
	}
	if h.refusedBackup != nil && *h.refusedBackup == list {
		return ""
	}
	certificate, err := h.certificateOfBackup(h.backup())
	if err != nil {
		h.refusedBackup = &list
		h.say(ctx, slog.LevelWarn, "the backup is not offered: "+err.Error())
	}
	return certificate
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
// The host has renewed that copy by itself, so it must not bind the members.
func (h *host) trustRestored(ctx context.Context, service *peer) error {
	ctx, cancel := untilSilent(ctx, stepTimeout)
	defer cancel()
	policy, err := records.TrustFileAfterLoss(ctx, service.Client, h.trust)
	if err != nil {
		return fmt.Errorf("write a trust file for the restored service: %w", err)
	}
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
