package ledgerapp

import (
	"fmt"
	"strings"
	"testing"

	"synod"
	"synod/app/apptest"
	"synod/internal/ledgerapp/wire"
)

func TestABadBodyNamesItsLineAndCause(t *testing.T) {
	f := start(t, wire.Private)
	const good = `{"contents":"x"}`
	for _, c := range [][3]string{
		{"POST /transactions", "[" + good + "]", "/app/batches"},
		{"POST /transactions", good + "\n" + good, "line 2, column 1. This route takes one entry"},
		{"POST /transactions", gzipped(good), "gzip to /app/batches"},
		{"POST /transactions", "{\n\"contents\":\"\xe9\"}", "line 2, column 13"},
		{"PATCH /users/u", "{\r\n\"assignedRole\": Reader}", "line 2, column 17: invalid character 'R'"},
		{"PUT /roles", "{\"roles\":[\n{},\n]}", "line 3, column 1"},
		{"PUT /roles", "[]", "must be an object"},
	} {
		method, path, _ := strings.Cut(c[0], " ")
		wantMessage(t, f.admin.Do(method, path+v, c[1]).ExpectError(400, synod.CodeInvalidInput), c[2])
	}
}

func TestListsOfUsersAndRolesAreCountedFirst(t *testing.T) {
	f := start(t, wire.Private)
	list := func(element string, n int) string { return "[" + strings.Repeat(element+",", n-1) + element + "]" }
	for _, c := range [][3]string{
		{"PATCH /ledgerUsers/u", `{"assignedRoles":` + list(`0`, 500_000) + `}`, "line 1, column 18 has more than 1000"},
		{"PUT /roles", `{"roles":` + list(`{}`, 300_000) + `}`, "more than 1000"},
		{"PUT /roles", `{"roles":` + list(`{}`, 300_000) + `} and more`, "more than 1000"},
		{"PATCH /roles", `{"roles":` + list(`{"roleActions":`+list(`0`, 500)+`}`, 1000) + `}`, "110000 JSON values"},
	} {
		method, path, _ := strings.Cut(c[0], " ")
		used := bytesAllocatedBy(func() { wantMessage(t, f.admin.Do(method, path+v, c[1]).Expect(400), c[2]) })
		if copies := used / uint64(len(c[1])); copies > 5 {
			t.Errorf("%.40q: memory for %d copies of the body", c, copies)
		}
	}
	largest := make([]role, rolesMax)
	for i := range largest {
		largest[i].Name = fmt.Sprint("r", i)
		for action := range roleActionsMax {
			largest[i].Actions = append(largest[i].Actions, fmt.Sprint(action))
		}
	}
	f.admin.Put("/roles"+v, roleList{Roles: largest}).Expect(200)
}

// inUTF16 encodes ASCII as PowerShell does.
func inUTF16(text string) string {
	return "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00"
}

func TestABodyIsNotDecodedBeforeAuthentication(t *testing.T) {
	f := start(t, wire.Private)
	large := "\xff\xfe" + strings.Repeat("NN", 1<<20) + "\x00\x00"
	used := bytesAllocatedBy(func() { f.Anybody().Post("/transactions"+v, large).Expect(401) })
	if copies := used / uint64(len(large)); copies > 2 {
		t.Errorf("memory for %d copies of the body", copies)
	}
}

func TestTheClaimOfAnEntryInUTF16HasItsContents(t *testing.T) {
	f := start(t, wire.Private)
	for _, caller := range []*apptest.Client{f.admin, f.admin.With("idempotency-key", "the key of this one entry")} {
		wantClaimOfX(t, caller.Post("/transactions"+v+"&waitForCommit=true", inUTF16(`{"contents":"x"}`)))
	}
}

func wantClaimOfX(t *testing.T, a *apptest.Answer) {
	t.Helper()
	var out wire.Appended
	a.Expect(200).JSON(&out)
	if len(out.ApplicationClaims) != 1 || out.ApplicationClaims[0].LedgerEntry.Contents != "x" {
		t.Error(a.Body())
	}
}

func TestListsInUTF16AreLimitedToo(t *testing.T) {
	f := start(t, wire.Private)
	long := inUTF16(`{"roles":[` + strings.Repeat("{},", listMax) + `{}]}`)
	wantMessage(t, f.admin.Put("/roles"+v, long).Expect(400), "more than 1000 elements")
}

func TestFieldsThatWouldBeDroppedAreRefused(t *testing.T) {
	f := start(t, wire.Private)
	for _, c := range [][3]string{
		{"", `{"contents":"payment","amount":4711,"to":"bob"}`, `the field "amount"`},
		{"&waitForCommit=true", `{"log":{"level":1},"contents":"x"}`, `the field "log"`},
		{"", `{"contents":"x","transactionId":"PAY-4711"}`, `the field "transactionId"`},
		{"", `{"contents":"x","transactionId":4711}`, `the field "transactionId"`},
		{"", `{"contents":"x","":2}`, `the field ""`},
		{"", `{"contents":"x","` + strings.Repeat("n", 9000) + `":3}`, `"` + strings.Repeat("n", 40) + `"`},
		{"", inUTF16(`{"contents":"x","host":"a"}`), `the field "host"`},
		{in("c"), `{"contents":"x","collectionId":"d"}`, "Put them into the query"},
		{"&tags=a", `{"contents":"x","tags":["b"]}`, "Put them into the query"},
	} {
		wantMessage(t, f.admin.Post("/transactions"+v+c[0], c[1]).Expect(400), c[2])
	}
	list := f.admin.Get("/transactions" + v).Expect(200).Body()
	if strings.Contains(list, "contents") {
		t.Errorf("a refused entry was stored: %s", list)
	}
}

// The bodies have each field of LedgerEntry in the SDKs for JavaScript and Python.
func TestFieldsOfAzureSDKsAreTaken(t *testing.T) {
	f := start(t, wire.Private)
	for query, body := range map[string]string{
		"":      `{"contents":"x","Tags":[],"preHooks":null,"postHooks":[],"other":null,"collectionId":"subledger:0"}`,
		in("c"): `{"contents":"x","collectionId":"c","transactionId":"2.41"}`,
	} {
		f.admin.Post("/transactions"+v+query, body).Expect(200)
	}
}
