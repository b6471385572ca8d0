package notify

import (
	"encoding/json"
	"net/url"
	"regexp"
	"strings"
)

// isSlack reports whether a URL is an incoming webhook of Slack.
func isSlack(u *url.URL) bool {
	host := strings.ToLower(u.Hostname())
	return host == "hooks.slack.com" || host == "hooks.slack-gov.com"
}

// isTeams reports whether a URL is that of a workflow or a connector of Microsoft Teams. Their hosts
// differ by cloud and have changed several times. Their paths have not.
func isTeams(u *url.URL) bool {
	return strings.Contains(u.Path, "/workflows/") && strings.HasSuffix(u.Path, "/paths/invoke") || strings.HasPrefix(u.Path, "/webhookb2/")
}

// chatText keeps members' text from becoming a mention or a disguised link, by Slack's rules and in Markdown.
var chatText = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", "](", "] (")

// everybody matches the mentions that other chats find in plain text.
var everybody = regexp.MustCompile(`(?i)\B@(all|channel|everyone|here)\b`)

// webhookBody returns a notification as the receiver at a URL needs it.
func webhookBody(to *url.URL, note Notification) ([]byte, error) {
	body := struct {
		Notification
		Detail      string `json:"detail,omitempty"`
		Type        string `json:"type,omitempty"`
		Attachments []any  `json:"attachments,omitempty"`
	}{Notification: note, Detail: note.Text}
	// Chat clients show only the text.
	body.Text = note.subject()
	for _, line := range []string{note.Text, note.Link} {
		if line != "" {
			body.Text += "\n" + line
		}
	}
	body.Text = everybody.ReplaceAllString(chatText.Replace(body.Text), "@ $1")
	switch {
	case isSlack(to):
		return json.Marshal(map[string]string{"text": body.Text})
	case isTeams(to): // other workflows have such URLs too, so the fields stay
		body.Type = "message"
		body.Attachments = []any{map[string]any{"contentType": "application/vnd.microsoft.card.adaptive", "content": adaptiveCard(note)}}
	}
	return json.Marshal(body)
}

// adaptiveCard returns a notification as a card for Teams.
func adaptiveCard(note Notification) map[string]any {
	type object = map[string]any
	// A TextBlock would read users' text as Markdown. A TextRun does not.
	paragraph := func(text, weight string) object {
		return object{"type": "RichTextBlock", "inlines": []object{{"type": "TextRun", "text": text, "weight": weight}}}
	}
	body := []object{paragraph(note.subject(), "bolder")}
	for line := range strings.Lines(note.Text) {
		if line = strings.TrimSpace(line); line != "" {
			body = append(body, paragraph(line, "default"))
		}
	}
	card := object{"type": "AdaptiveCard", "version": "1.2", "body": body}
	if note.Link != "" {
		card["actions"] = []object{{"type": "Action.OpenUrl", "title": "Open in the portal", "url": note.Link}}
	}
	return card
}
