package redact

import (
	"fmt"
	"io"
	"log/slog"
)

// Text is what a log or a message has in place of a secret.
const Text = "[redacted]"

// Struct hides the struct that embeds it from package fmt and from logs. The struct's JSON does not
// change, because some secrets have to be sent or stored.
type Struct struct{}

// Format writes Text for every verb.
func (Struct) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, Text) }

// LogValue returns Text.
func (Struct) LogValue() slog.Value { return slog.StringValue(Text) }
