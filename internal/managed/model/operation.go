package model

import (
	"encoding/json"
	"strings"
	"time"

	"synod/internal/base/progress"
)

// Kinds of operations.
const (
	KindCreate   = "create"
	KindUpdate   = "update"
	KindDelete   = "delete"
	KindBackup   = "backup"
	KindRestore  = "restore"
	KindUpgrade  = "upgrade"
	KindRenew    = "renew"
	KindRecover  = "recover"
	KindRehearse = "rehearse"
	KindReplace  = "replace" // of one node
)

// Values of Operation.Status. An operation has ended with the first three. All other values mean
// that it is running; OperationDeleting is used for deletions.
const (
	OperationSucceeded = "Succeeded"
	OperationFailed    = "Failed"
	OperationCanceled  = "Canceled"

	OperationAccepted = "Accepted"
	OperationRunning  = "Running"
	OperationDeleting = "Deleting"
)

// Operation is work on a network that takes longer than a request. Its record is kept after the
// network is deleted.
type Operation struct {
	ID      string // a GUID; StartOperation sets it if it is empty
	Network NetworkID
	Kind    string
	Status  string
	Steps   []OperationStep

	Input  json.RawMessage // stored encrypted, because an address in it may contain a secret
	Result json.RawMessage // for clients, if it succeeded
	Error  *Error          // for clients, if it failed or was canceled

	StartedAt, UpdatedAt, EndedAt time.Time // EndedAt is zero while it is running

	RequestedBy     string
	RequestID       string
	CancelRequested bool // a user has requested its cancellation
}

// OperationStep is one step of an operation, for users.
type OperationStep struct {
	Name      string    `json:"name"`
	Status    string    `json:"status"` // values as in Operation.Status
	Message   string    `json:"message,omitempty"`
	StartedAt time.Time `json:"startedAt"`
	EndedAt   time.Time `json:"endedAt,omitzero"`
	// Progress is nil unless the step is running, and its work is known to advance.
	Progress *Progress `json:"progress,omitempty"`
}

// Progress is how far the present work of a step has come. A step can have several kinds of work, one
// after the other.
type Progress struct {
	Text        string `json:"text"` // the other fields, for people
	Work        string `json:"work"` // such as "fetching the snapshot"
	Done        int64  `json:"done"`
	Total       int64  `json:"total"`             // 0 if unknown
	Entries     bool   `json:"entries,omitempty"` // Done and Total count entries of the ledger instead of bytes
	SecondsLeft int64  `json:"secondsLeft"`       // estimated; 0 if unknown
}

// ProgressOf returns the Progress for a status, or nil if the work is complete.
func ProgressOf(s progress.Status) *Progress {
	if s.Complete() {
		return nil
	}
	return &Progress{Text: s.String(), Work: s.Step, Done: s.Done, Total: s.Total, Entries: s.Entries, SecondsLeft: int64((s.Left + time.Second - 1) / time.Second)}
}

// Status is the inverse of ProgressOf.
func (p *Progress) Status() progress.Status {
	return progress.Status{Step: p.Work, Done: p.Done, Total: p.Total, Entries: p.Entries, Left: time.Duration(p.SecondsLeft) * time.Second}
}

// End records the end of a step.
func (s *OperationStep) End(status string, at time.Time) {
	s.Status, s.EndedAt, s.Progress = status, at, nil
}

// stepsMax bounds the steps that an operation shows; older ones are dropped.
const stepsMax = 200

// RecordStep records the beginning or the end of a step, and reports whether that is news.
func (op *Operation) RecordStep(name, status, message string, now time.Time) bool {
	last := len(op.Steps) - 1
	continues := last >= 0 && op.Steps[last].EndedAt.IsZero() && op.Steps[last].Name == name
	if continues && op.Steps[last].Status == status && op.Steps[last].Message == message {
		return false
	}
	if !continues {
		op.EndStep(OperationSucceeded, now) // a wait is over
		op.Steps = append(op.Steps, OperationStep{Name: name, StartedAt: now})
		op.Steps = op.Steps[max(len(op.Steps)-stepsMax, 0):]
	}
	step := &op.Steps[len(op.Steps)-1]
	step.Status, step.Message = status, message
	if status != OperationRunning {
		step.End(status, now)
	}
	if op.Status == OperationAccepted {
		op.Status = OperationRunning
	}
	return true
}

// EndStep ends the running step, if there is one.
func (op *Operation) EndStep(status string, now time.Time) {
	last := len(op.Steps) - 1
	if last >= 0 && op.Steps[last].EndedAt.IsZero() {
		op.Steps[last].End(status, now)
	}
}

// Progress returns that of the running step, or nil.
func (op Operation) Progress() *Progress {
	if len(op.Steps) == 0 {
		return nil
	}
	return op.Steps[len(op.Steps)-1].Progress
}

// Beginnings of the names of steps that remove a node: with its files, or without them.
const (
	StepDiscardNode  = "DiscardNode"
	StepSetAsideNode = "SetAsideNode"
)

// StepHorizonBack is the step of a restore that only says, in its message, what it undoes of the members' retention.
const StepHorizonBack = "MoveHorizonBack"

// RemovedNode returns the ordinal of the node that the step removes. ok is false for other steps.
func (s OperationStep) RemovedNode() (ordinal string, ok bool) {
	kind, ordinal, _ := strings.Cut(s.Name, " ")
	return ordinal, kind == StepDiscardNode || kind == StepSetAsideNode
}

// Ended reports whether op has ended.
func (op Operation) Ended() bool {
	return op.Status == OperationSucceeded || op.Status == OperationFailed || op.Status == OperationCanceled
}

// StepWaitForMembers is the name of the step in which an operation waits for people.
const StepWaitForMembers = "WaitForMembers"

// OnlyReads reports whether op changes neither the nodes nor the desired state of its network.
func (op Operation) OnlyReads() bool { return op.Kind == KindBackup || op.Kind == KindRehearse }

// RunsBeside reports whether op may start while other runs. Members can take days to vote, and the network
// needs its backups meanwhile.
func (op Operation) RunsBeside(other Operation) bool {
	if !op.OnlyReads() || other.OnlyReads() || len(other.Steps) == 0 {
		return false
	}
	step := other.Steps[len(other.Steps)-1]
	return step.EndedAt.IsZero() && WaitsForOthers(step.Name)
}

// WaitsForOthers reports whether the step with this name waits for members, their keepers or a user. Such a step
// has no time limit.
func WaitsForOthers(step string) bool {
	switch step {
	case StepWaitForMembers, StepWaitForKeepers, StepWaitPrefix + ReasonReleaseTooOld, StepWaitPrefix + ReasonDisksFound, StepWaitPrefix + ReasonStatusLost:
		return true
	}
	return false
}

// A step that waits is named after its reason.
const (
	StepWaitPrefix     = "Wait: "
	StepWaitForKeepers = StepWaitPrefix + ReasonKeepers
)

// BackupInput is the Input of KindBackup.
type BackupInput struct {
	URI           string `json:"uri,omitempty"` // address of the store; "" stands for that of the network's policy
	RestoreRegion string `json:"restoreRegion,omitempty"`
	Scheduled     bool   `json:"scheduled,omitempty"` // made by the network's backup policy, which also deletes old ones
	// Early is set for a scheduled backup ahead of its time, such as the first. Nobody expects it, so
	// it gives way to any other operation.
	Early bool `json:"early,omitempty"`
}

// DeleteInput is the Input of KindDelete.
type DeleteInput struct {
	SkipFinalBackup bool `json:"skipFinalBackup,omitempty"`
}

// RestoreInput is the Input of KindRestore and KindRehearse.
type RestoreInput struct {
	RestoreSource
	// InPlace: the backup replaces the data of an existing network.
	InPlace bool `json:"inPlace,omitempty"`
	// AcceptErased allows a restore for which there is a Status.RestoreWarning.
	AcceptErased bool `json:"acceptErased,omitempty"`
}

// UpdateInput is the Input of KindUpdate. Operations of older releases have none.
type UpdateInput struct {
	// Before is the desired state from before the update, without the properties that an update
	// cannot change. A canceled update restores it.
	Before *Desired `json:"before,omitempty"`
}

// NewUpdateInput returns the input of an update of a network with the desired state before.
func NewUpdateInput(before Desired) UpdateInput {
	before.Members, before.Constitution = nil, ""
	return UpdateInput{Before: &before}
}

// UpgradeInput is the Input of KindUpgrade.
type UpgradeInput struct {
	Release string `json:"release"`
}

// ReplaceInput is the Input of KindReplace.
type ReplaceInput struct {
	Ordinal int `json:"ordinal"`
	// Force retires the node even if it has the only copy of some transactions.
	Force bool `json:"force,omitempty"`
}

// MessageResult is the Result of KindBackup, KindRestore and KindDelete, in the form that Azure's clients
// expect.
type MessageResult struct {
	Message string        `json:"message"`
	Backup  *BackupRecord `json:"backup,omitempty"`
}
