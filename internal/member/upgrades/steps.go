package upgrades

import (
	"fmt"
	"regexp"

	"synod/internal/script/needs"
)

// ID names a step. Its values are in the JSON of synod status and synod server doctor.
type ID string

// The steps.
const (
	CopyFiles         ID = "copy_files"
	ContinuousBackups ID = "continuous_backups"
	Memory            ID = "memory"
	Seats             ID = "seats"
	Lint              ID = "lint"
	Issuer            ID = "issuer"
	Nodes             ID = "nodes"
	Rules             ID = "rules"
	Operator          ID = "operator"
	Subtle            ID = "subtle"
	WebAPI            ID = "web_api"
	Feeds             ID = "feeds"
	TrustFile         ID = "trust_file"
	BrowserRoot       ID = "browser_root"
)

// entry describes a step.
type entry struct {
	do   string // what the user should do
	note string // words of the step in CHANGELOG.md or docs/operate/upgrade.md, which a test finds there
}

var entries = map[ID]entry{
	CopyFiles: {
		"For a rollback, copy them before you start the new server, which moves them into server.db",
		"Copy `alerts.json`, `notifications.json` and `votes.json` with `server.db`",
	},
	ContinuousBackups: {
		"Before you start the new server, save the continuous backups from before a recovery that you want to keep: synod backup verify --to DIR",
		"Save continuous backups from before a recovery that you want to keep",
	},
	Memory: {
		"If its state is that large too, the upgrade will wait: give the new nodes more memory, or delete data",
		"Before you upgrade, check that each state fits",
	},
	Seats: {
		"Before you upgrade the nodes, fill these seats, or remove them with synod seat remove. Otherwise writes will wait",
		"If half of your seats or more are empty, fill or remove them first",
	},
	Lint: {
		"Before you upgrade the nodes, check it with synod constitution lint: an unhandled rejection will fail a proposal",
		"Check a custom constitution with the new `synod constitution lint`",
	},
	Issuer: {
		"Name one with set_jwt_issuer, or upgraded nodes fetch the keys under Mozilla's roots",
		"If your own constitution has stored a token issuer with `auto_refresh` and no CA bundle, name one",
	},
	Nodes: {
		"Upgrade the nodes, as docs/operate/upgrade.md describes",
		"Old and new nodes work together, so you replace them",
	},
	Rules: {
		"Let members run synod constitution upgrade",
		"[Upgrade the rules](docs/govern/constitutions.md#upgrade-the-rules) of each managed network",
	},
	Operator: {
		"Once the nodes are upgraded, let members run synod member hide-operator",
		"or the operator member",
	},
	Subtle: {
		"Build and deploy it again with this synod",
		"Build and deploy applications again that use `crypto.subtle`",
	},
	WebAPI: {
		"Build and deploy it again with this synod",
		"Build and deploy applications again that parse dates or forms, or use locales or time zones",
	},
	Feeds: {
		"Once the nodes are upgraded, add an event function, unless all followers may read all rows",
		"Give each JavaScript feed of private maps an",
	},
	TrustFile: {
		"Check it as docs/security/advisories/members-as-root.md says, then use the file of synod trust write, also for clients",
		"Check each existing service as the [advisory](docs/security/advisories/members-as-root.md) says",
	},
	BrowserRoot: {
		"Whoever has installed it in a browser or an operating system replaces it by browser-ca.pem, which the new server writes",
		"installed `ca.pem` in a browser",
	},
}

// Unseen ends a list of steps.
const Unseen = "Upgrade steps that this command cannot see are in the release notes, CHANGELOG.md."

// Step is a step that is still needed.
type Step struct {
	ID ID `json:"id"`
	// Text says what was seen, and what to do. Nodes and members have chosen parts of it.
	Text string `json:"text"`
}

// Because returns the step, with a sentence about what shows that it is needed.
func (id ID) Because(format string, a ...any) Step {
	return Step{ID: id, Text: fmt.Sprintf(format, a...) + ". " + entries[id].do + "."}
}

var release040 = regexp.MustCompile(`^(synod-|v)?0\.4\.\d`)

// IsEarlier reports whether a node's version, or the usual name of a release, is 0.4.0 or earlier.
func IsEarlier(version string) bool { return needs.Lacking(version) || release040.MatchString(version) }

// IsKnown reports whether IsEarlier can judge a version.
func IsKnown(version string) bool { return needs.Known(version) || IsEarlier(version) }
