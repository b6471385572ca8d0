package seat

import (
	"context"
	"fmt"
	"log/slog"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/member/seats"
	"synod/internal/store/takeover"
	"synod/internal/store/wholefile"
)

// takeBackup makes Config.Backup the first node's directory. A directory that has begun with that backup stays as
// it is, so that the host can be restarted with the same flags.
func (h *host) takeBackup(ctx context.Context) error {
	if h.Backup == "" {
		return nil
	}
	if h.Backup == h.state.Backup {
		h.say(ctx, slog.LevelInfo, "the data directory has already begun with "+h.Backup+", which is not read again")
		return nil
	}
	d, err := h.readDisk()
	if err != nil {
		return err
	}
	if len(d.homes) > 0 {
		return hint.Add(fmt.Errorf("%s has a ledger, which a restore does not replace", h.Dir), "move that directory away, and keep it until the restored service is open")
	}
	from := home{dir: h.Backup}
	certificate, err := h.certificateOfBackup(from)
	if err != nil {
		return err
	}
	_, err = h.newHome(d, func(dir home) error {
		err := takeover.Chunks(ctx, dir.path(LedgerDir), from.path(LedgerDir))
		if err != nil {
			return err
		}
		err = takeover.NewerSnapshot(ctx, dir.path(SnapshotsDir), dir.path(LedgerDir), certificate, []string{from.path(SnapshotsDir)})
		if err != nil {
			return err
		}
		return wholefile.Write(dir.path(ServiceCertificateFile), []byte(certificate), 0o600)
	})
	if err != nil {
		return fmt.Errorf("take over the backup: %w", err)
	}
	h.state.Backup, h.state.Restoring = h.Backup, true
	return h.save()
}

// certificateOfBackup returns the certificate of the key that has signed a backup's end.
func (h *host) certificateOfBackup(backup home) (string, error) {
	if h.trust == nil {
		return "", hint.Add(fmt.Errorf("restore %s: the trust file is missing", backup.dir), "pass the service's trust file with --policy")
	}
	signer := takeover.LastSigner(backup.path(LedgerDir))
	if signer == "" {
		return "", hint.Add(fmt.Errorf("%s has no signed ledger", backup.path(LedgerDir)), "pass the directory that synod backup verify --to has made")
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
		return "", hint.Add(fmt.Errorf("neither %s nor the trust file has the certificate of the backup's key %s", backup.dir, signer), "pass a trust file that names this key")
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

// endRestore gives up the backup, because a service has a quorum. The caller saves the state.
func (h *host) endRestore(ctx context.Context, service *peer) {
	if h.state.Restoring && (h.node == nil || h.node.serviceKey() != service.key) {
		h.say(ctx, slog.LevelWarn, "the backup is not offered, because the service has a quorum. For a restore, all hosts stop first")
	}
	h.state.Restoring = false
}
