// Command synod-init is the first process of the measured image. It is of no use elsewhere.
package main

import "synod/internal/image/guest"

func main() { guest.Main() }
