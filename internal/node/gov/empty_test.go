package gov_test

import (
	"maps"
	"slices"
	"testing"

	"synod/constitutions"
	"synod/internal/lab/testkit/tier"
)

// TestEmptyIsAbsent gives every action an empty text for each argument that may be left
// out, as forms and other programs write one that is not there: the outcome is that of
// leaving it out.
func TestEmptyIsAbsent(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for name, tc := range actionCases(t) {
		for arg := range tc.good {
			if tc.refused != "" || slices.Contains(tc.omit, arg) {
				continue
			}
			t.Run(name+" "+arg, func(t *testing.T) {
				without, empty := maps.Clone(tc.good), maps.Clone(tc.good)
				delete(without, arg)
				empty[arg] = ""
				a, b := newService(t, constitutions.Default()), newService(t, constitutions.Default())
				b.now = a.now
				m := a.addMembers(3)
				b.adopt(m)
				a.prepare(tc.before)
				b.prepare(tc.before)
				x, y := a.accept(m, action(t, name, without)), b.accept(m, action(t, name, empty))
				if x.Status != y.Status || x.Status == 200 && (outcome(t, x) != "Accepted" || outcome(t, y) != "Accepted") {
					t.Fatalf("absent: %v\nempty:  %v", x, y)
				}
				rows, want := b.governed(), a.governed()
				if !maps.Equal(rows, want) || !slices.Equal(a.node.effects, b.node.effects) {
					t.Errorf("absent: %q %q\nempty:  %q %q", want, a.node.effects, rows, b.node.effects)
				}
			})
		}
	}
}

// TestMemberWithoutKey adds a member as those without an encryption key are shown.
func TestMemberWithoutKey(t *testing.T) {
	s := newService(t, constitutions.Default())
	m := s.addMembers(1)
	other := newMember(t)
	a := s.accept(m, action(t, "set_member", args{"cert": other.CertPEM, "encryption_pub_key": "", "recovery_role": "", "member_data": ""}))
	if got := outcome(t, a); got != "Accepted" {
		t.Fatalf("got %v, want Accepted", a)
	}
	if info, _ := s.read("public:ccf.gov.members.info", other.id); info != `{"status":"Accepted"}` {
		t.Errorf("member %s", info)
	}
	if key, ok := s.read("public:ccf.gov.members.encryption_public_keys", other.id); ok {
		t.Errorf("key %q", key)
	}
}

// TestEmptyInBundle deploys an endpoint whose optional members are empty texts.
func TestEmptyInBundle(t *testing.T) {
	s := newService(t, constitutions.Default())
	m := s.addMembers(1)
	endpoint := args{"js_module": "a", "js_function": "f", "mode": "readonly", "forwarding_required": "never", "authn_policies": []any{}}
	deploy := func() string {
		a := s.accept(m, action(t, "set_js_app", args{"bundle": args{
			"modules": []args{{"name": "a", "module": "export function f() {}"}}, "metadata": args{"endpoints": args{"/x": args{"get": endpoint}}},
		}}))
		if a.Status != 200 {
			t.Fatalf("got %v, want status 200", a)
		}
		row, _ := s.read("public:ccf.gov.endpoints", "GET /x")
		return row
	}
	want := deploy()
	for _, name := range []string{"redirection_strategy", "openapi", "openapi_hidden", "interpreter_reuse"} {
		endpoint[name] = ""
	}
	if got := deploy(); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
