package observe

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

func TestUpgradeEndsOnlyWithACommittedJoinPolicy(t *testing.T) {
	t.Parallel()
	for status, want := range map[synod.TxStatus]bool{synod.TxCommitted: false, synod.TxInvalid: true} {
		address, service := provisiontest.NewNode(t, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("x-ms-ccf-transaction-id", "4.119")
			if r.URL.Query().Get("transaction_id") == "4.119" {
				_, _ = fmt.Fprintf(w, `{"status":%q}`, status)
				return
			}
			_, _ = fmt.Fprint(w, `{}`)
		})
		w := NewWatcher("bank", &member.Operator{})
		t.Cleanup(w.Close)
		c, err := w.client(address, service, requestTimeout)
		if err != nil {
			t.Fatal(err)
		}
		o := plan.Observed{Upgrading: true}
		if err := w.ReadPolicy(t.Context(), c, &o); err != nil || o.Service.AllowedPending != want {
			t.Errorf("%s: pending is %v with the error %v, want %v", status, o.Service.AllowedPending, err, want)
		}
	}
}

func TestRecoveryWithoutSharesAsksForANewNetwork(t *testing.T) {
	t.Parallel()
	operator, err := member.Load(member.Options{Dir: t.TempDir()}, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	for recovery, hopeless := range map[string]bool{
		`"members":{}`:                true,
		`"members":{"m0":false}`:      false,
		`"members":{},"resumed":true`: false,
	} {
		address, service := provisiontest.NewNode(t, func(w http.ResponseWriter, _ *http.Request) {
			_, _ = fmt.Fprintf(w, `{"value":[{"memberId":%q,"status":"Active"}],"service_status":"Recovering",%s}`, operator.ID(), recovery)
		})
		w := NewWatcher("bank", operator)
		t.Cleanup(w.Close)
		c, err := w.client(address, service, time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		o := provisiontest.Scene("0 Pvt")
		o.Service.Status = tables.ServiceRecovering
		o.Service.OperatorHolds = false
		err = w.ReadMembers(t.Context(), c, &o)
		if err != nil {
			t.Fatal(err)
		}
		d := model.Desired{NodeCount: 1, Zones: []string{"a"}, RunningState: model.RunningActive}
		steps := plan.Next(d, o)
		available := plan.Conditions(nil, d, o, steps, "")[0]
		fails := len(steps) == 1 && steps[0].Kind == plan.StepFail
		if fails != hopeless || strings.Contains(available.Message, "create it again") != hopeless {
			t.Errorf("%s: got the steps %v and %+v", recovery, steps, available)
		}
		if hopeless && o.Waiting() != nil {
			t.Errorf("%s: members are called in vain: %+v", recovery, o.Waiting())
		}
		o.Restored = true
		if hopeless && !plan.NothingToDo(plan.Next(d, o)) {
			t.Errorf("%s: a restore does not end", recovery)
		}
	}
}

func TestOperatorOpensNoServiceOnAMachineThatItsLedgerRefuses(t *testing.T) {
	t.Parallel()
	operator := testkit.Must(member.Load(member.Options{Dir: t.TempDir()}, time.Now))
	for reason, want := range map[string]plan.StepKind{"": plan.StepReopen, "chip": plan.StepWaitMembers} {
		statement := founding.Statement{Version: founding.Version, Previous: &founding.Previous{Last: synod.TxID{View: 2, SeqNo: 9}, NotAdmitted: reason}}
		row := testkit.Must(json.Marshal(tables.Founding{Statement: testkit.Must(json.Marshal(statement))}))
		address, service := provisiontest.NewNode(t, func(w http.ResponseWriter, _ *http.Request) {
			const members = `[{"memberId":%[1]q,"status":"Active","publicEncryptionKey":"x","recoveryRole":"Participant"},{"memberId":"m0","status":"Active"}]`
			_, _ = fmt.Fprintf(w, `{"value":`+members+`,"service_status":"Recovering","members":{%[1]q:false},"current":%[2]s}`, string(operator.ID()), row)
		})
		w := NewWatcher("bank", operator)
		t.Cleanup(w.Close)
		o := provisiontest.Scene("0 Pvt")
		o.Service.Status, o.Service.Holders = tables.ServiceRecovering, 0
		err := w.ReadMembers(t.Context(), testkit.Must(w.client(address, service, time.Minute)), &o)
		steps := plan.Next(model.Desired{NodeCount: 1, Zones: []string{"a"}, RunningState: model.RunningActive}, o)
		if err != nil || len(steps) != 1 || steps[0].Kind != want {
			t.Errorf("%q: got %v and the steps %v, want %s", reason, err, steps, want)
		}
	}
}
