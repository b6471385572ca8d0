package reason

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

const commentPrefix = "// comment: "

// WithComment returns the script of a ballot with a comment.
func WithComment(script, comment string) (string, error) {
	if comment == "" {
		return script, nil
	}
	if err := checkText("the comment", comment, commentMax); err != nil {
		return "", err
	}
	if CommentOf(script) != "" {
		return "", errors.New("the ballot has a comment already: change it there")
	}
	quoted, err := json.Marshal(comment) // escapes all four line ends of JavaScript, so no text becomes code
	if err != nil {
		return "", fmt.Errorf("encode comment: %w", err)
	}
	return commentPrefix + string(quoted) + "\n" + script, nil
}

// CommentOf returns the comment in the script of a ballot. One that breaks a rule is none.
func CommentOf(script string) string {
	line, _, ended := strings.Cut(script, "\n")
	line = strings.TrimSuffix(line, "\r")
	if !ended || !strings.HasPrefix(line, commentPrefix+`"`) || !strings.HasSuffix(line, `"`) || strings.ContainsAny(line, "\u2028\u2029") {
		return ""
	}
	var comment string
	if json.Unmarshal([]byte(line[len(commentPrefix):]), &comment) != nil || checkText("", comment, commentMax) != nil {
		return ""
	}
	return comment
}

// ScriptOf returns the script in the signed payload of a ballot, as a node reads it.
func ScriptOf(payload []byte) (script string, ok bool) {
	var s *string
	if json.Unmarshal(fieldsOf(payload)["ballot"], &s) != nil || s == nil {
		return "", false
	}
	return *s, true
}
