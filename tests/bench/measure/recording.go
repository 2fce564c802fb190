package main

import (
	"bytes"
	"fmt"
	"math/rand"
	"os"
	"regexp"
	"strconv"
)

const (
	xzMagic   = "\xfd7zXZ\x00"
	hexDigits = "0123456789abcdef"
	// Minimum length of a string of hexadecimal digits and hyphens that counts as an id.
	shortestID = 8
	// Replaces the type's prefix for keys that are not of the form /registry/TYPE/NAME.
	otherPrefix = "/other/"
)

var (
	headerForm = regexp.MustCompile(`^(create|update|leased|delete) ([0-9]{1,9}) (.+)$`)
	keyForm    = regexp.MustCompile(`^(/registry/[^/]+/)(.+)$`)
)

// A recorded write.
type write struct {
	verb   string
	prefix string // the part of the key that all objects of a type share
	name   string // the rest of the key
	value  []byte
	ids    []span
}

// A part of a value.
type span struct{ begin, end int }

type recording []write

func (r recording) valueBytes() (sum int) {
	for _, w := range r {
		sum += len(w.value)
	}
	return sum
}

// Ends the program unless the file is a recording with at least one write.
func readRecording(path string) (r recording) {
	text := must(os.ReadFile(path))
	if bytes.HasPrefix(text, []byte(xzMagic)) {
		xz := command("xz", "--decompress")
		xz.Stdin = bytes.NewReader(text)
		text = must(xz.Output())
	}
	for rest := text; len(rest) > 0 || r == nil; {
		w, after, err := parseWrite(rest)
		if err != nil {
			fail("%s: record %d, at byte %d: %v", path, len(r)+1, len(text)-len(rest), err)
		}
		r, rest = append(r, w), after
	}
	return r
}

// Returns the first record of the text, and the text after it.
func parseWrite(text []byte) (write, []byte, error) {
	line, body, _ := bytes.Cut(text, []byte("\n"))
	header := headerForm.FindSubmatch(line)
	if header == nil {
		return write{}, nil,
			fmt.Errorf("expected 'create|update|leased|delete SIZE KEY', found %.60q", line)
	}
	size, _ := strconv.Atoi(string(header[2]))
	if size >= len(body) || body[size] != '\n' {
		return write{}, nil, fmt.Errorf("expected a value of %d bytes and a newline", size)
	}
	w := write{verb: string(header[1]), prefix: otherPrefix, name: string(header[3])}
	if parts := keyForm.FindStringSubmatch(w.name); parts != nil {
		w.prefix, w.name = parts[1], parts[2]
	}
	if w.verb != "delete" {
		w.value, w.ids = body[:size], findIDs(body[:size])
	}
	return w, body[size+1:], nil
}

func isHexDigit(c byte) bool { return '0' <= c && c <= '9' || 'a' <= c && c <= 'f' }

// Returns the places of UIDs, container ids and digests.
func findIDs(value []byte) (ids []span) {
	for at := 0; at < len(value); at++ {
		if !isHexDigit(value[at]) {
			continue
		}
		begin := at
		for at < len(value) && (isHexDigit(value[at]) || value[at] == '-') {
			at++
		}
		if at-begin >= shortestID {
			ids = append(ids, span{begin, at})
		}
	}
	return ids
}

// A substitution maps each character of an id to the character that one copy has in its place.
type substitution [256]byte

// Returns the same substitution in every run.
func substitutionOf(copyNumber int) *substitution {
	s := substitution{'-': '-'}
	for from, to := range rand.New(rand.NewSource(int64(copyNumber))).Perm(len(hexDigits)) {
		s[hexDigits[from]] = hexDigits[to]
	}
	return &s
}

func (w write) keyInCopy(copyNumber int) string {
	return fmt.Sprintf("%s%03d-%s", w.prefix, copyNumber, w.name)
}

func (w write) valueWith(s *substitution) []byte {
	value := append([]byte{}, w.value...)
	for _, id := range w.ids {
		for i, c := range w.value[id.begin:id.end] {
			value[id.begin+i] = s[c]
		}
	}
	return value
}
