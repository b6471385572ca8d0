//go:build e2e

package packages

import (
	"os"
	"strings"
	"testing"

	"synod/e2e/harness"
)

const (
	importZones = `import "synod:timezones";`
	luxon       = `import { DateTime } from "luxon";
		const deadline = (zone) => DateTime.fromISO("2020-06-01T12:00", { zone });`
)

func (s *service) failsForTimeZones(t *testing.T) {
	t.Helper()
	for range 2 { // libraries remember that a zone was invalid
		got := s.call(t, "GET", "/app/run", "")
		if got.Status != 500 || !strings.Contains(string(got.Body), "synod:timezones") {
			t.Errorf("got %d %s, want a failure that names the import", got.Status, got.Body)
		}
	}
}

func TestMissingTimeZonesFailTheRequest(t *testing.T) {
	t.Parallel()
	s := start(t)
	for name, source := range map[string]string{
		"luxon":    luxon + `export default () => deadline("Europe/Berlin") < DateTime.now();`,
		"date-fns": `import { TZDate } from "@date-fns/tz"; export default () => new TZDate(2020, 5, 1, "Europe/Berlin") < Date.now();`,
		"dayjs": `import dayjs from "dayjs"; import utc from "dayjs/plugin/utc.js"; import tz from "dayjs/plugin/timezone.js";
			export default () => dayjs.extend(utc).extend(tz)(0).tz("Europe/Berlin");`,
		"temporal": `import { Temporal } from "temporal-polyfill";
			export default () => { try { return Temporal.ZonedDateTime.from("2020-06-01[Europe/Berlin]"); } catch { return false; } };`,
	} {
		t.Run(name, func(t *testing.T) {
			s.mustDeploy(t, program("f.js", source))
			s.failsForTimeZones(t)
		})
	}
	t.Run("while loading", func(t *testing.T) {
		dir := application(t, program("f.js", luxon+`const due = deadline("Europe/Berlin"); export default () => due < DateTime.now();`))
		said, err := s.deploy(t, dir)
		if err == nil || !strings.Contains(said, "a node lacks the time zone Europe/Berlin") {
			t.Errorf("deploy: %v, want a refusal that names the zone\n%s", err, said)
		}
		said, err = s.govern(t, "app", "deploy", dir, "--no-load")
		if err != nil {
			t.Fatalf("deploy: %v\n%s", err, said)
		}
		s.failsForTimeZones(t)
	})
	s.mustDeploy(t, program("f.js", luxon+`export default () => ["Europe/Atlantis", "Etc/UTC", "+05:30"].map(deadline);`))
	const want = `[null,"2020-06-01T12:00:00.000+00:00","2020-06-01T12:00:00.000+05:30"]`
	if got := s.call(t, "GET", "/app/run", ""); string(got.Body) != want {
		t.Errorf("zones that need no data: got %d %s, want %s", got.Status, got.Body, want)
	}
}

func TestUnitTestsHaveTimeZonesButNotThatOfTheHost(t *testing.T) {
	t.Parallel()
	files := program("f.js", importZones+`export default () => [
		new Date(0).toLocaleTimeString("en-US", { timeZone: "Europe/Berlin" }), new Date(0).toLocaleTimeString(), Date.parse("1/1/1970"), new Date(0).getHours(),
	];`)
	files["src/f.test.js"] = `import f from "./f.js";
		const want = ["1:00:00 AM", "12:00:00 AM", 0, 0];
		test("in the test", () => expect(f()).toEqual(want));
		test("in the application", () => expect(app.get("/run").json()).toEqual(want));`
	inTokyo := harness.In(application(t, files))
	inTokyo.Env = append(os.Environ(), "TZ=Asia/Tokyo")
	stdout, stderr, code := inTokyo.Try(t, harness.Bin("synod"), "app", "test")
	if code != 0 || !strings.Contains(stdout+stderr, "2 passed") {
		t.Errorf("exit code %d\n%s%s", code, stdout, stderr)
	}
}

func TestOwnCodeCanCatchAMissingTimeZone(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.mustDeploy(t, program("f.js", `import dayjs from "dayjs";
		export default () => {
			try {
				return new Intl.DateTimeFormat("en-US", { timeZone: "Europe/Berlin" }).format(0);
			} catch (e) {
				return [e.name, dayjs(0).year()];
			}
		};`))
	s.responds(t, `["RangeError",1970]`)
}
