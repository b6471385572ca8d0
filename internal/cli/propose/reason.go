package propose

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/crypto/leak"
)

// AddReasonFlags adds the flags for a reason and a comment to a command that proposes. Submit, Decide,
// DecideAs and Offline.Write read them.
func AddReasonFlags(c *cobra.Command) {
	c.Flags().String("title", "", "reason for the proposal, in one line; public for ever")
	c.Flags().String("description", "", "more about the reason, as plain text; public for ever")
	c.Flags().String("description-file", "", "file with the description")
	c.Flags().StringArray("link", nil, "http or https address that belongs to the reason; may be repeated")
	AddCommentFlag(c)
}

// AddCommentFlag adds the flag that Commented reads.
func AddCommentFlag(c *cobra.Command) {
	c.Flags().String("comment", "", "comment on your vote; public for ever")
}

// CheckReason refuses a bad reason or comment for a proposal. It is for a command that changes something else first.
func CheckReason(cmd *cobra.Command, body []byte) error {
	body, err := withReason(cmd, body)
	if err != nil {
		return err
	}
	err = leak.Check("the proposal", body) // as its signer will
	if err != nil {
		return err
	}
	_, err = Commented(cmd, client.BallotFor)
	return err
}

// withReason returns a proposal with the reason of the command's flags.
func withReason(cmd *cobra.Command, body []byte) ([]byte, error) {
	title, errTitle := cmd.Flags().GetString("title")
	description, errDescription := cmd.Flags().GetString("description")
	file, errFile := cmd.Flags().GetString("description-file")
	links, errLinks := cmd.Flags().GetStringArray("link")
	if err := errors.Join(errTitle, errDescription, errFile, errLinks); err != nil {
		return nil, err
	}
	if file != "" {
		if description != "" {
			return nil, command.Usagef(cmd, "--description and --description-file exclude each other")
		}
		text, err := textfile.Read(file)
		if err != nil {
			return nil, fmt.Errorf("read description: %w", err)
		}
		if err := leak.Check(file, text); err != nil {
			return nil, err
		}
		description = string(text)
		// The file may be a pipe, which is empty when the proposal is made after CheckReason.
		err = errors.Join(cmd.Flags().Set("description", description), cmd.Flags().Set("description-file", ""))
		if err != nil {
			return nil, err
		}
	}
	body, err := client.AddReason(body, client.Reason{Title: tidy(title), Description: tidy(description), Links: links})
	if err != nil {
		return nil, command.Usagef(cmd, "%w", err)
	}
	return body, nil
}

// Commented returns a ballot with the comment of the command's flag.
func Commented(cmd *cobra.Command, ballot string) (string, error) {
	comment, err := cmd.Flags().GetString("comment")
	if err != nil {
		return "", err
	}
	if err := leak.Check("--comment", []byte(comment)); err != nil {
		return "", err
	}
	if ballot, err = client.AddComment(ballot, tidy(comment)); err != nil {
		return "", command.Usagef(cmd, "%w", err)
	}
	return ballot, nil
}

// withoutVote is withReason for a proposal that no ballot follows.
func withoutVote(cmd *cobra.Command, body []byte) ([]byte, error) {
	if cmd.Flags().Changed("comment") {
		return nil, command.Usagef(cmd, "--comment belongs to a vote, and this casts none: use --description, or pass it to synod proposal vote")
	}
	return withReason(cmd, body)
}

func tidy(text string) string {
	return strings.TrimSpace(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text))
}
