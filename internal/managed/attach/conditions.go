package attach

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/expiry"
	"synod/internal/base/printable"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/script/jobs"
)

const (
	// certificateWarning is how long before its end a certificate should have been renewed.
	certificateWarning = 14 * expiry.Day
	// migrationEvery is the time between two requests for the application's jobs, and migrationStall how long
	// a migration may stay at one percentage.
	migrationEvery = 30 * time.Second
	migrationStall = 5 * time.Minute
)

// planned are the conditions of package plan that hold whoever runs the nodes.
var planned = []string{
	model.ConditionStoreFull, model.ConditionMemoryLow, model.ConditionDiskLow, model.ConditionBatchesRefused,
	model.ConditionCredentialsEnding, model.ConditionJobsFailing,
}

// reported are the conditions that package backupjob keeps.
var reported = []string{model.ConditionBackupRecent, model.ConditionBackupOffServer, model.ConditionHistoryErased}

// setConditions gives the status the conditions that were found, and those that follow from an observation.
func (f *follower) setConditions(o *plan.Observed, found []model.Condition) {
	old := f.net.Status.Conditions
	found = append(found, certificates(o))
	for i, c := range found {
		before := f.net.Condition(c.Type)
		found[i].Since = o.Now.UTC()
		if before.Status == c.Status && before.Reason == c.Reason {
			found[i].Since = before.Since
		}
	}
	for _, c := range plan.Conditions(old, f.net.Desired, *o, nil, "") {
		isDamage := c.Reason == model.ReasonLedgerDamaged
		if isDamage || slices.Contains(planned, c.Type) || slices.Contains(reported, c.Type) {
			found = append(found, c)
		}
	}
	f.net.Status.Conditions = found
}

// historyProven does not forget a rollback or a fork, even if the monitor's directory is lost. latest is nil before the first poll.
func historyProven(n model.Network, latest *proof, serves bool) model.Condition {
	c := model.Condition{Type: model.ConditionHistoryProven, Status: "Unknown", Reason: model.ReasonNotSeen}
	before := n.Condition(c.Type)
	switch {
	case before.Status == "False":
		return before
	case latest == nil:
	case latest.broken != "":
		c.Status, c.Reason = "False", "HistoryLost"
		c.Message = latest.broken + ". No backup expires any more. If the members accept this history, write a new trust file, and attach the network again with it (synod trust write, synod network attach)"
	case latest.failure == nil:
		c.Status, c.Reason = "True", "Proven"
	default:
		c.Message = printable.OneLine(fmt.Sprintf("%.500s", latest.failure))
		if serves {
			c.Reason = model.ReasonNotProven
		}
	}
	return c
}

// certificates returns CertsValid. Members and hosts renew, so a certificate is late only shortly before its end.
func certificates(o *plan.Observed) model.Condition {
	c := model.Condition{Type: model.ConditionCertsValid, Status: "Unknown", Reason: model.ReasonNotSeen}
	if !o.Service.Known {
		return c
	}
	c.Status, c.Reason = "True", "Valid"
	check := func(owner string, begin, end time.Time, remedy string) {
		if !end.IsZero() && end.Sub(o.Now) < min(certificateWarning, end.Sub(begin)/4) {
			c.Status, c.Reason = "False", "RenewalOverdue"
			c.Message = "the certificate of " + owner + " " + expiry.Phrase(end, o.Now) + ": " + remedy
		}
	}
	for _, n := range o.Nodes {
		check(fmt.Sprint("node ", n.Ordinal), n.CertificateNotBefore, n.CertificateNotAfter, "ask its host")
	}
	check("the service", o.Service.NotBefore, o.Service.NotAfter, "a member proposes to renew it (synod identity renew)")
	return c
}

// migration follows the migrations of tables. The hosts call the jobs, so the server sees only whether they advance.
type migration struct {
	standing    string // "" without a migration
	since, last time.Time
}

// read sets o.JobFailure now and then.
func (m *migration) read(ctx context.Context, c *client.Client, o *plan.Observed) {
	if o.Now.Sub(m.last) < migrationEvery {
		return
	}
	m.last = o.Now
	all, err := jobs.Migrations(ctx, c)
	if err == nil || synod.HasStatus(err, http.StatusNotFound) {
		o.JobFailure = new(m.judge(all, o.Now))
	}
}

func (m *migration) judge(all []jobs.Job, now time.Time) string {
	standing := jobs.Standing(all)
	if standing != m.standing {
		m.standing, m.since = standing, time.Time{}
	}
	m.since = cmp.Or(m.since, now)
	if standing == "" || !jobs.HasFailed(all) && now.Sub(m.since) < migrationStall {
		return ""
	}
	return fmt.Sprintf("a migration makes no progress: %.300s. Advance it, or see why it fails (synod app jobs)", standing)
}
