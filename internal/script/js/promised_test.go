package js

import (
	"strings"
	"testing"

	"synod/internal/lab/promises"
)

// TestPromisedMembersOfTheCCFObjectRemain keeps each member of the ccf object, with the number of
// arguments of functions, in each context that has it.
func TestPromisedMembersOfTheCCFObjectRemain(t *testing.T) {
	const look = `function look() {
  const out = [];
  const walk = (o, at) => {
    for (const k of Object.getOwnPropertyNames(o)) {
      out.push(at + k + "=" + (typeof o[k] === "function" ? "function of " + o[k].length : typeof o[k]));
      if (typeof o[k] === "object") walk(o[k], at + k + ".");
    }
  };
  walk(ccf, "ccf.");
  return out.join();
}
`
	offered := map[string]string{}
	add := func(context, members string) {
		for member := range strings.SplitSeq(strings.Trim(members, `"`), ",") {
			name, kind, _ := strings.Cut(member, "=")
			offered[context+" "+name] = kind
		}
	}
	s := newService(t, Wasm2Go)
	s.deploy(map[string]string{"m.js": look + `export function f() { return { body: look() } }`}, "POST /rw m.js f", `POST /ro m.js f {"mode":"readonly"}`)
	add("endpoint", s.do("POST", "/rw", "").Body)
	add("read-only endpoint", s.do("POST", "/ro", "").Body)
	for context, access := range map[string]Access{"validate and resolve": GovReadOnly, "apply": GovReadWrite} {
		members, err := s.eng.CallGov(t.Context(), GovCall{Module: "constitution", Source: look + `export const f = look`, Function: "f", Access: access, Tx: s.tx})
		if err != nil {
			t.Fatal(err)
		}
		add(context, string(members))
	}
	promises.Keep(t, "testdata/promised-members.txt", offered)
}
