// Package printable makes somebody else's text safe to show.
//
// Applications, members and hosts write text that ends up in a terminal or a mail. An escape
// sequence in it can erase a warning, and a mark of direction can reverse a name. [Is] decides which
// characters are safe. The other functions differ only in what they show for the rest.
package printable
