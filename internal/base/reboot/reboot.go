package reboot

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"fmt"
	"strings"
)

// Choice is what happens after a reboot, as the management API and Kubernetes spell it. The zero value
// means that nobody has chosen, which has the effect of People. A *Choice is also the value of a flag.
type Choice string

// The choices.
const (
	Keepers      Choice = "Keepers"
	SealedResume Choice = "SealedResume"
	People       Choice = "People"
)

// FlagHelp describes the flag --after-reboot.
const FlagHelp = "what brings the service back when all nodes have stopped: keepers (programs that members run), " +
	"sealed-resume (the nodes alone, but the host can roll the data back) or people (members approve each time; the default)"

// Words explain a choice.
type Words struct {
	Value Choice `json:"value"`
	Name  string `json:"name"` // in flags and charters
	Title string `json:"title"`
	Means string `json:"means"` // what happens, in whole sentences
	Price string `json:"price"` // what members give up, in whole sentences
}

// The portal imports the same file.
//
//go:embed choices.json
var choicesFile []byte

// All returns the words of each choice, in the order in which they are offered.
func All() (all []Words) {
	err := json.Unmarshal(choicesFile, &all)
	if err != nil {
		panic(err) // cannot happen: the file is embedded
	}
	return all
}

// Parse reads a choice in the spelling of a flag or of the API, in any case. "" is no choice.
func Parse(text string) (Choice, error) {
	if text == "" {
		return "", nil
	}
	for _, w := range All() {
		if strings.EqualFold(text, w.Name) || strings.EqualFold(text, string(w.Value)) {
			return w.Value, nil
		}
	}
	return "", fmt.Errorf("%.40q is unknown: use keepers, sealed-resume or people", text)
}

// Words returns the words of a choice. One that a later release has added has only a name and a title.
func (c Choice) Words() Words {
	for _, w := range All() {
		if w.Value == cmp.Or(c, People) {
			return w
		}
	}
	return Words{Value: c, Name: string(c), Title: string(c)}
}

// String returns the choice as the API spells it.
func (c Choice) String() string { return string(c) }

// Set parses the value of a flag.
func (c *Choice) Set(text string) (err error) {
	*c, err = Parse(text)
	return err
}

// Type names the value of a flag in its help.
func (Choice) Type() string { return "string" }
