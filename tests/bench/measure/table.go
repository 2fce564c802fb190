package main

import (
	"fmt"
	"math"
	"regexp"
	"sort"
	"strings"
)

// The figures of one subject, such as a system or a load. Each is a text or a number. Times are in
// seconds and sizes in bytes. The figure "title" names the subject.
type figures map[string]any

// A line defines a row of a table, or a column if the subjects are the rows. A new figure needs a
// call of report, and a line. In the cell's text,
//
//	{p99}      is the figure "p99",
//	{p99 ms}   is that figure in a unit, followed by the unit,
//	{p99/ms}   is the same without the unit.
//
// A missing figure is "-". A cell without any figure is empty, and a row without any is left out.
type line struct{ title, cell string }

const mebibyte = 1 << 20

var (
	placeholder = regexp.MustCompile(`\{([\w.]+)(?:([ /])(\S+?))?\}`)
	units       = map[string]float64{
		"": 1, "s": 1, "ms": 1e-3, "us": 1e-6, "MB": 1e6, "MiB": mebibyte, "%": 0.01}
)

// Returns the text of a cell with anchor's and etcd's figure. Requires subjects from `compared`.
func pair(figure string) string { return "{" + figure + "} / {etcd." + figure + "}" }

// Returns NaN if there is no such number.
func (f figures) number(name string) float64 {
	switch value := f[name].(type) {
	case float64:
		return value
	case int:
		return float64(value)
	}
	return math.NaN()
}

// Copies the other figures with a prefix before their names, and returns f.
func (f figures) add(prefix string, other figures) figures {
	for name, value := range other {
		f[prefix+name] = value
	}
	return f
}

// Sets a figure, unless it is larger already or the value is NaN.
func (f figures) raise(name string, value float64) {
	if !math.IsNaN(value) && !(f.number(name) > value) {
		f[name] = value
	}
}

// Returns nil if no subject has this title.
func find(subjects []figures, title string) figures {
	for _, f := range subjects {
		if f["title"] == title {
			return f
		}
	}
	return nil
}

func ratios(ours, theirs figures) figures {
	all := figures{}
	for name := range ours {
		if ratio := ours.number(name) / theirs.number(name); ratio < math.Inf(1) {
			all[name] = ratio
		}
	}
	return all
}

// Returns anchor's figures, etcd's with the prefix "etcd.", and their ratios with "ratio.".
func compared(anchor, etcd figures) figures {
	return figures{}.add("", anchor).add("etcd.", etcd).add("ratio.", ratios(anchor, etcd))
}

// Returns the median of each number.
func medians(rounds []figures) figures {
	all, lists := figures{}, map[string][]float64{}
	for _, round := range rounds {
		for name := range round {
			lists[name] = append(lists[name], round.number(name))
		}
	}
	for name, values := range lists {
		if sort.Float64s(values); !math.IsNaN(values[0]) {
			all[name] = (values[(len(values)-1)/2] + values[len(values)/2]) / 2
		}
	}
	return all
}

// Returns about three significant digits, or all digits before the point, with commas.
func formatNumber(value float64) string {
	if size := math.Abs(value); size < 99.95 && value != math.Round(value) {
		return fmt.Sprintf("%.*f", choose(size >= 10, 1, choose(size >= 0.05, 2, 3)), value)
	}
	digits := fmt.Sprintf("%.0f", value)
	for at := len(digits) - 3; at > 0 && digits[at-1] != '-'; at -= 3 {
		digits = digits[:at] + "," + digits[at:]
	}
	return digits
}

// Returns the text of a cell. A subject with the figure "unitless" has no units.
func (f figures) fill(cell string) string {
	found := false
	text := placeholder.ReplaceAllStringFunc(cell, func(match string) string {
		parts := placeholder.FindStringSubmatch(match)
		name, separator, unit := parts[1], parts[2], parts[3]
		if f[name] == nil {
			return "-"
		}
		found = true
		if text, isText := f[name].(string); isText {
			return text
		} else if f["unitless"] != nil {
			return formatNumber(f.number(name))
		}
		return formatNumber(f.number(name)/units[unit]) + choose(separator == " ", " "+unit, "")
	})
	return choose(found, text, "")
}

// Prints a table with a row for each line, and a column for each subject.
func printRows(corner string, lines []line, subjects ...figures) {
	var rows [][]string
	for _, l := range append([]line{{corner, "{title}"}}, lines...) {
		row := []string{l.title}
		for _, f := range subjects {
			row = append(row, f.fill(l.cell))
		}
		if strings.Join(row[1:], "") != "" {
			rows = append(rows, row)
		}
	}
	printMarkdown(rows)
}

// Prints a table with a column for each line, and a row for each subject.
func printColumns(lines []line, subjects []figures) {
	rows := make([][]string, 1+len(subjects))
	for _, l := range lines {
		rows[0] = append(rows[0], l.title)
		for i, f := range subjects {
			rows[i+1] = append(rows[i+1], f.fill(l.cell))
		}
	}
	printMarkdown(rows)
}

// Prints nothing if there is only a header. Aligns the columns without words to the right.
func printMarkdown(rows [][]string) {
	if len(rows) <= 1 {
		return
	}
	word, rule := regexp.MustCompile(`[a-z]{3}`), "|"
	for column := range rows[0] {
		hasWords := column == 0
		for _, row := range rows[1:] {
			hasWords = hasWords || word.MatchString(row[column])
		}
		rule += choose(hasWords, "---|", "--:|")
	}
	for i, row := range rows {
		fmt.Println(strings.ReplaceAll("| "+strings.Join(row, " | ")+" |", "  ", " "))
		fmt.Print(choose(i == 0, rule+"\n", ""))
	}
	fmt.Println()
}
