package upgrades

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/consortium/genesis"
	"synod/internal/consortium/rules"
	"synod/internal/govwire"
	"synod/internal/lab/testkit"
	"synod/internal/script/webapi"
)

func fileText(path string) string { return string(testkit.Must(os.ReadFile(testkit.Repo(path)))) }

func TestStepsAreThoseOfTheReleaseNotesAndTheManual(t *testing.T) {
	var required string
	for _, section := range strings.Split(fileText("CHANGELOG.md"), "\n### Required upgrade steps")[1:] {
		steps, _, _ := strings.Cut(section, "\n### ")
		required += steps
	}
	manual := fileText("docs/operate/upgrade.md")
	words := strings.Join(strings.Fields(required+manual), " ")
	for id, e := range entries {
		if !strings.Contains(words, e.note) {
			t.Errorf("%s: neither a required step nor the manual says %q", id, e.note)
		}
		for _, page := range regexp.MustCompile(`docs/\S+\.md`).FindAllString(e.do, -1) {
			_, err := os.Stat(testkit.Repo(page))
			testkit.NoError(t, err)
		}
	}
	var listed []ID
	for _, row := range regexp.MustCompile("(?m)^\\| `([a-z_]+)` \\|").FindAllStringSubmatch(manual, -1) {
		listed = append(listed, ID(row[1]))
	}
	slices.Sort(listed)
	want := slices.Sorted(maps.Keys(entries))
	if !slices.Equal(listed, want) {
		t.Errorf("the manual lists %v, want %v", listed, want)
	}
}

const (
	resourceModules = "service/javascript-modules"
	resourceSubtle  = resourceModules + "/%2Fsynod%2Fweb%2Fsubtle.js"
	resourceApp     = "service/javascript-app?case=original"
	resourceTokens  = "service/jwk"
)

// mock is a service with fixed responses. Any other request fails, such as one for a large module.
type mock struct {
	Service

	responses   map[string]string
	hasFounding bool
	first       string // the constitution at the founding
}

func members(data string) string { return `{"value":[{"memberData":` + data + `}]}` }

func modules(names ...string) string {
	var list govwire.List[map[string]string]
	for _, name := range names {
		list.Value = append(list.Value, map[string]string{"moduleName": "/" + name})
	}
	return string(testkit.Must(json.Marshal(list)))
}

func feed(setting string) string {
	return `{"endpoints":{"/rows":{"GET":{"openapi":{"x-synod-feed":` + setting + `}}}}}`
}

// newService has this release's whole web API. It uses no trust file, and has a feed and an issuer as old ones may.
func newService() *mock {
	built := testkit.Must(webapi.Modules(webapi.Features()))
	names := []string{"large.js"}
	for name := range built {
		names = append(names, webapi.Dir+"/"+name)
	}
	return &mock{Service: Service{Versions: []string{"synod-0.5.0"}, Seats: 4, EmptySeats: 2}, hasFounding: true, responses: map[string]string{
		govwire.ResourceConstitution: constitutions.Managed(),
		govwire.ResourceMembers:      members(genesis.OperatorData),
		resourceModules:              modules(names...),
		resourceSubtle:               built["subtle.js"],
		resourceApp:                  feed(`{"maps":["public:a","b"]}`),
		resourceTokens:               `{"issuers":{"https://a":{"autoRefresh":true},"b":{"autoRefresh":false}}}`,
	}}
}

func (m *mock) ids(ctx context.Context) ([]ID, error) {
	m.HasFounding = func(context.Context) (bool, error) { return m.hasFounding, nil }
	m.FirstConstitution = func(context.Context) string { return m.first }
	m.Read = func(_ context.Context, resource string, out any) error {
		text, ok := m.responses[resource]
		if !ok {
			return fmt.Errorf("%s: %w", resource, os.ErrNotExist)
		}
		raw, ok := out.(*[]byte)
		if !ok {
			return json.Unmarshal([]byte(text), out)
		}
		*raw = []byte(text)
		return nil
	}
	steps, err := m.Steps(ctx)
	var ids []ID
	for _, step := range steps {
		ids = append(ids, step.ID)
	}
	return ids, err
}

func (m *mock) want(t *testing.T, want ...ID) {
	t.Helper()
	got, err := m.ids(t.Context())
	if err != nil || !slices.Equal(got, want) {
		t.Fatalf("got %v, %v, want %v", got, err, want)
	}
}

func TestNewServiceNeedsNoStep(t *testing.T) {
	m := newService()
	m.want(t)
	m.first = constitutions.Managed()
	m.want(t)
}

func TestStepsStayWhenOnlyTheFoundingShows030(t *testing.T) {
	m := newService()
	m.first = fileText("internal/consortium/rules/testdata/managed-0.3.0.txt")
	m.want(t, Issuer, Feeds, TrustFile)
	m.first = strings.Replace(m.first, "set_jwt_issuer", "set_own_issuer", 1) // members have edited one part
	m.want(t, Issuer, Feeds, TrustFile)
}

func TestServiceOf040NeedsOnlyLaterSteps(t *testing.T) {
	m := newService()
	m.Versions = []string{"synod-0.5.0", "synod-0.4.0-91ddfc967f42"}
	m.want(t, Seats, Nodes)
	m.Seats, m.EmptySeats = 3, 1
	m.want(t, Nodes)
}

func TestEachStepGoesWhenItIsTaken(t *testing.T) {
	for _, path := range []string{
		"internal/consortium/rules/testdata/managed-0.3.0.txt",
		"e2e/managed/testdata/release-0.1.0/data/networks/bank/nodes/0/constitution.js",
	} {
		m, fresh := newService(), newService().responses
		m.Versions, m.hasFounding = []string{"synod-0.3.0"}, false
		m.responses[govwire.ResourceConstitution] = fileText(path) + "\nactions.set('own', new Action(() => {}, async () => {}));\n"
		m.responses[govwire.ResourceMembers] = members(`{"is_operator":true}`)
		m.responses[resourceModules] = modules("large.js", webapi.SubtleModule, webapi.Dir+"/shared-LNZNC4UB.js")
		m.responses[resourceSubtle] = "gcm(material)"
		upgraded := testkit.Must(rules.UpgradeOf(m.responses[govwire.ResourceConstitution])).Text
		left := []ID{Seats, Nodes, Lint, Rules, Operator, WebAPI, Subtle, Issuer, Feeds, TrustFile}
		m.want(t, left...)
		take := func(ids ...ID) {
			t.Helper()
			left = slices.DeleteFunc(left, func(id ID) bool { return slices.Contains(ids, id) })
			m.want(t, left...)
		}
		m.EmptySeats = 1
		take(Seats)
		m.Versions = []string{"synod-0.5.0"}
		take(Nodes, Lint)
		m.responses[govwire.ResourceConstitution] = upgraded
		take(Rules)
		m.responses[govwire.ResourceMembers] = fresh[govwire.ResourceMembers]
		take(Operator)
		m.responses[resourceModules] = fresh[resourceModules]
		take(WebAPI)
		m.responses[resourceSubtle] = fresh[resourceSubtle]
		take(Subtle)
		m.responses[resourceTokens] = `{"issuers":{"https://a":{"autoRefresh":true,"caCertBundleName":"a"}}}`
		take(Issuer)
		m.responses[resourceApp] = feed(`{"event_maps":["b"],"event":"toEvent"}`)
		take(Feeds)
		m.responses[resourceApp] = feed(`{"maps":["public:a"]}`)
		take()
		m.HasTrustFile = true
		take(TrustFile)
	}
}

func TestFailedCheckIsAnErrorAndHidesNoOtherStep(t *testing.T) {
	for resource := range newService().responses {
		m := newService()
		m.Versions = []string{"synod-0.3.0"}
		delete(m.responses, resource)
		got, err := m.ids(t.Context())
		if !errors.Is(err, os.ErrNotExist) || !slices.Contains(got, Nodes) || !slices.Contains(got, TrustFile) {
			t.Errorf("without %s: got %v, %v", resource, got, err)
		}
	}
}
