// Package words puts numbers, times and identifiers into sentences.
package words
