package reboot

import "strings"

// Explain returns the lines that tell a founder what a reboot means for a new managed network. otherwise
// says how to choose keepers or sealed resume.
func (c Choice) Explain(otherwise string, membersHoldShares bool) string {
	if c != SealedResume && !membersHoldShares {
		return "After a reboot: the operator\n" + paragraph("No member has an encryption key, so the operator holds the only recovery share. "+
			"The operator opens the network again without the members, with a new certificate, and can read all data.")
	}
	w := c.Words()
	if c == "" {
		return "After a reboot: people (manual recovery, the default)\n" + paragraph(w.Means+" For a network that comes back by itself, create it with "+otherwise+".")
	}
	return "After a reboot: " + strings.ToLower(w.Title) + "\n" + paragraph(w.Means) + paragraph("The drawback: "+w.Price)
}

// paragraph indents a text, and breaks it into lines for a narrow terminal.
func paragraph(text string) string {
	const width = 80
	var out strings.Builder
	line := " "
	for word := range strings.FieldsSeq(text) {
		if len(line)+1+len(word) > width {
			out.WriteString(line + "\n")
			line = " "
		}
		line += " " + word
	}
	return out.String() + line + "\n"
}
