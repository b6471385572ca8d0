package resources

import (
	"encoding/json"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
)

func TestOnlyCopyIsRetiredOnlyByChoice(t *testing.T) {
	n := bank()
	n.Status.Record = &runtime.RawExtension{Raw: testkit.Must(json.Marshal(model.Status{
		ServiceCertificate: "service",
		Conditions:         []model.Condition{{Type: model.ConditionLedgerWhole, Status: "False", Reason: model.ReasonNotFetching}},
		Nodes:              []model.NodeStatus{{Ordinal: 0, Health: model.HealthOk, LedgerFrom: 1}, {Ordinal: 1, Health: model.HealthOk, LedgerFrom: 90}},
	}))}
	for input, wantRefusal := range map[string]bool{`{"ordinal":0}`: true, `{"ordinal":0,"force":"no"}`: true, `{"ordinal":0,"force":true}`: false, `{"ordinal":1}`: false} {
		err := new(Store).prepare(n.DeepCopy(), &model.Operation{Kind: model.KindReplace, Input: json.RawMessage(input)})
		if (err != nil) != wantRefusal || err != nil && !strings.Contains(err.Error(), "only copy") {
			t.Errorf("%s: got %v, want a refusal: %t", input, err, wantRefusal)
		}
	}
}
