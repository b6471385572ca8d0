package notify

import (
	"net/url"
	"strings"
	"testing"
)

func TestChatTextHasNoMarkdownLinkOrMention(t *testing.T) {
	body, err := webhookBody(&url.URL{}, Notification{Title: "Vote", Text: "@Channel [portal](https://other.example) a@here.example"})
	if want := `"text":"Vote\n@ Channel [portal] (https://other.example) a@here.example"`; err != nil || !strings.Contains(string(body), want) {
		t.Errorf("got %s, %v, want %s", body, err, want)
	}
}
