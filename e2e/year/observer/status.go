package observer

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"
)

// Status is what the server said about the network at one time.
type Status struct {
	At  time.Time `json:"-"`
	Err error     `json:"-"` // why the server said nothing

	Conditions []Condition
	Nodes      []Node
	Reboot     struct {
		Outcome string
		Members []Member
	}
	Waiting struct {
		For, Command, Candidate string
		People                  bool
		Members                 []Member
	}
}

// Condition is one claim of a status.
type Condition struct{ Type, Status, Reason, Message, Severity string }

// Node is a node in a status.
type Node struct {
	Ordinal, PID          int
	Role, Health, Release string
	Address               string
}

// Member is a member in a status.
type Member struct {
	ID, Name, Reason string
	KeeperReady      bool
}

// NeedsAction reports whether a condition calls for a person.
func (c Condition) NeedsAction() bool { return c.Severity == "Warning" || c.Severity == "Error" }

// Condition returns the condition of a type, or zero.
func (s Status) Condition(name string) Condition {
	for _, c := range s.Conditions {
		if c.Type == name {
			return c
		}
	}
	return Condition{}
}

// String lists the conditions that are not Ok.
func (s Status) String() string {
	if s.Err != nil {
		return s.Err.Error()
	}
	var remarks []string
	for _, c := range s.Conditions {
		if c.Severity != "Ok" {
			remarks = append(remarks, fmt.Sprintf("%s=%s (%s: %s)", c.Type, c.Status, c.Reason, c.Message))
		}
	}
	return cmp.Or(strings.Join(remarks, "; "), "all is well")
}

// Status returns the newest status.
func (o *Observer) Status() Status {
	o.mu.Lock()
	defer o.mu.Unlock()
	return last(o.evidence.statuses)
}

// ServerStarts notes that the server was off. It can be back between two samples of the status, and then begins
// the last minute of each alert again, because it does not know what has happened meanwhile.
func (o *Observer) ServerStarts() {
	o.mu.Lock()
	defer o.mu.Unlock()
	// Samples begin only when the network is open. After a note from before that, a fault in
	// the first sample would seem to have lasted through the whole creation.
	if len(o.evidence.statuses) == 0 {
		return
	}
	o.evidence.statuses = append(o.evidence.statuses, Status{At: time.Now(), Err: errors.New("the server starts")})
}

// NeverFull returns an error if a status since a time has said that the disk of a node is full.
func (o *Observer) NeverFull(since time.Time) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, s := range o.evidence.statuses {
		c := s.Condition("Degraded")
		if s.At.After(since) && c.Reason == "DiskFull" {
			return fmt.Errorf("the product has used up the free space at %s: %s", clock(s.At), c.Message)
		}
	}
	return nil
}

// Serves returns nil if a plain client has written since a time, and still can.
func (o *Observer) Serves(since time.Time) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	return last(o.evidence.probes).succeededSince(since)
}

// ClientWrites is Serves for the verifying client at an address.
func (o *Observer) ClientWrites(address string, since time.Time) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.clients[address].succeededSince(since)
}

func (p probe) succeededSince(since time.Time) error {
	if p.err == nil && p.began.Before(since) {
		return errors.New("no write has ended yet")
	}
	return p.err
}

// AllWrite returns nil if every client has written since a time, and still can.
func (o *Observer) AllWrite(since time.Time) error {
	if err := o.Serves(since); err != nil {
		return fmt.Errorf("no write commits: %w", err)
	}
	for _, address := range o.config.Clients {
		if err := o.ClientWrites(address, since); err != nil {
			return fmt.Errorf("a verifying client cannot write: %w", err)
		}
	}
	return nil
}

// Returned returns nil if all clients have written since a time, and the server calls the network healthy and
// backed up, with exactly the nodes that run. running has the IDs of their processes.
func (o *Observer) Returned(since time.Time, running map[int]bool) error {
	if err := o.AllWrite(since); err != nil {
		return err
	}
	s := o.Status()
	if s.Err != nil || s.At.Before(since) {
		return errors.New("the server has not responded")
	}
	for _, c := range s.Conditions {
		if c.NeedsAction() {
			return fmt.Errorf("%s is %s", c.Type, c.Status)
		}
	}
	for name, want := range map[string]string{"Available": "True", "BackupRecent": "True", "LedgerWhole": "True", "Progressing": "False"} {
		if s.Condition(name).Status != want {
			return fmt.Errorf("%s is not %s", name, want)
		}
	}
	for _, n := range s.Nodes {
		if n.Health != "Ok" || !running[n.PID] {
			return fmt.Errorf("node %d has the health %s; its process runs: %t", n.Ordinal, n.Health, running[n.PID])
		}
	}
	if len(s.Nodes) != len(running) {
		return fmt.Errorf("%d nodes run, and the server lists %d", len(running), len(s.Nodes))
	}
	return nil
}
