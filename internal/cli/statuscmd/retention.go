package statuscmd

import (
	"bytes"
	"context"

	"synod/internal/cli/command"
	"synod/internal/cli/history"
	"synod/internal/govwire"
	"synod/internal/ledgerapp/wire"
)

// readRetention reports nothing for a service whose members have never voted for retention.
func (s *survey) readRetention(ctx context.Context) error {
	asking, cancel := command.WithTimeout(ctx, s.conn.Timeout/4)
	defer cancel()
	found, err := history.FindErasure(asking, s.client)
	if found == nil {
		return err
	}
	s.report.Retention = found
	found.HasSeats = s.report.Seats != nil
	var constitution []byte
	err = s.client.Governance(ctx, govwire.ResourceConstitution, &constitution)
	found.IsLedger = bytes.Contains(constitution, []byte(wire.SetTypeAction))
	return err
}
