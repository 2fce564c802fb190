package main

import (
	"bufio"
	"bytes"
	_ "embed"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"sort"
	"strings"
	"time"
)

const growthHelp = `./dev bench growth [--times 10] [--repeats 9] [--rows 25]

Finds costs that follow the data instead of the request. It fills three servers with a usual amount
of data, and three others with --times as much: keys, their history, leases, watches, sessions,
locks, users and roles. Both get the requests and commands of tests/bench/measure/growth_steps.txt.

A cost is the CPU time of the servers and of anchorctl, as the median of the repetitions. A longer
answer may cost more, so the table is sorted by the growth beyond that of the answer. Steps that
concern all data come last; --rows 1000 shows all steps.

It leaves out the hashing of passwords, and the commands for continuous backups and stopped servers,
which read all data. ./dev bench backup measures the former.`

//go:embed growth_steps.txt
var growthSteps string

var growthTable = []line{
	{"request or command", "{title}"},
	{"bytes of the answer", "{usual.bytes} to {bytes}"},
	{"CPU time in us", "{usual.cpu/us} to {cpu/us}"},
	{"growth", "{ratio.cpu}"},
}

const allData = "all: "

func growth() measurement {
	return measurement{
		help: growthHelp, run: compareSizes, part: measureSteps,
		options: options{
			"times": {"10", "[2-9]|10"}, "repeats": {"9", positive}, "rows": {"25", positive}},
	}
}

func compareSizes(r *run) {
	times := r.Options["times"]
	r.Options["times"] = "1"
	usual := r.measure(r.setup)
	r.Options["times"] = times
	var rows []figures
	for _, large := range r.measure(r.setup) {
		title := large["title"].(string)
		if small := find(usual, title); small != nil {
			row := large.add("ratio.", ratios(large, small)).add("usual.", small)
			excess := row.number("ratio.cpu") / larger(row.number("ratio.bytes"), 1)
			row["excess"] = choose(strings.HasPrefix(title, allData), 0, excess)
			row["title"] = "`" + title + "`"
			rows = append(rows, row)
		}
	}
	sort.SliceStable(rows,
		func(a, b int) bool { return rows[a].number("excess") > rows[b].number("excess") })
	r.note("%d requests and commands were measured.", len(rows))
	if shown := r.number("rows"); shown < len(rows) {
		rows = rows[:shown]
	}
	printColumns(growthTable, rows)
}

// A sweep runs the steps on one cluster.
type sweep struct {
	*cluster
	address string            // of the first leader
	token   string            // of the user root
	fields  map[string]string // of the answers so far
}

func measureSteps(c *cluster) {
	c.start(3)
	s := &sweep{cluster: c, address: c.leader().address, fields: map[string]string{}}
	s.fill(c.number("times"))
	s.fields["folder"] = c.path("folder")
	s.fields["scratch"] = c.path("scratch")
	check(os.Mkdir(s.fields["folder"], 0o777))
	check(os.Mkdir(s.fields["scratch"], 0o777))
	check(os.WriteFile(c.path("folder/file"), []byte("value"), 0o666))
	for _, sequence := range strings.Split(growthSteps, "\n\n") {
		if !strings.HasPrefix(sequence, "#") {
			s.measure(strings.Split(strings.TrimSpace(sequence), "\n"))
		}
	}
}

func (s *sweep) measure(steps []string) {
	rounds := make([][]figures, len(steps))
	for n := 0; n < s.number("repeats"); n++ {
		s.fields["n"] = fmt.Sprint(n % 10)
		for i, step := range steps {
			words := s.expand(strings.TrimPrefix(step, allData))
			before := scheduledTime(s.servers)
			answer, used, err := s.perform(words)
			used += scheduledTime(s.servers) - before
			if err != nil {
				wrong("%s has failed: %v", words, err)
				return
			}
			s.keepFields(answer)
			rounds[i] = append(rounds[i], figures{"cpu": used.Seconds(), "bytes": len(answer)})
		}
	}
	for i, step := range steps {
		report(step, medians(rounds[i]))
	}
}

var (
	stepField  = regexp.MustCompile(`\{\w+\}`)
	stepBase64 = regexp.MustCompile(`<[^<>]*>`)
	jsonField  = regexp.MustCompile(`"(\w+)":"?([^"{}\[\],]+)`)
)

func (s *sweep) expand(step string) string {
	inner := func(text string) string { return text[1 : len(text)-1] }
	step = stepField.ReplaceAllStringFunc(step,
		func(name string) string { return s.fields[inner(name)] })
	return stepBase64.ReplaceAllStringFunc(step,
		func(text string) string { return base64.StdEncoding.EncodeToString([]byte(inner(text))) })
}

// Long answers are lists, whose fields no step needs.
func (s *sweep) keepFields(answer []byte) {
	if len(answer) > 1000 {
		return
	}
	matches := jsonField.FindAllSubmatch(answer, -1)
	for i := len(matches) - 1; i >= 0; i-- {
		s.fields[string(matches[i][1])] = string(matches[i][2])
	}
}

// Returns the answer, and the CPU time of anchorctl.
func (s *sweep) perform(step string) ([]byte, time.Duration, error) {
	first, rest, _ := strings.Cut(step, " ")
	if first != "anchorctl" {
		path, body, _ := strings.Cut(rest, " ")
		answer, err := s.ask(first, path, body)
		return answer, 0, err
	}
	var errors bytes.Buffer
	tool := command(s.anchorctl(strings.Fields(rest)...)...)
	tool.Env = append(os.Environ(), "ANCHOR_ENDPOINTS="+s.address, "ANCHOR_TOKEN="+s.token)
	tool.Stderr = &errors
	answer, err := tool.Output()
	if err != nil {
		return nil, 0, fmt.Errorf("%w: %.200q", err, errors.String())
	}
	return answer, tool.ProcessState.UserTime() + tool.ProcessState.SystemTime(), nil
}

// The caller closes the body.
func (s *sweep) open(method, path, body string) (*http.Response, error) {
	request := must(http.NewRequest(choose(method == "STREAM", "POST", method),
		"http://"+s.address+path, strings.NewReader(body)))
	request.Header.Set("Accept", "application/json")
	request.Header.Set("Anchor-Feature-Level", s.fields["feature_level"])
	if s.token != "" {
		request.Header.Set("Authorization", "Bearer "+s.token)
	}
	answer, err := web.Do(request)
	if err == nil && answer.StatusCode >= 300 {
		defer answer.Body.Close()
		text, _ := io.ReadAll(answer.Body)
		return nil, fmt.Errorf("%w: %.200q", httpStatus(answer.StatusCode), text)
	}
	return answer, err
}

func (s *sweep) ask(method, path, body string) ([]byte, error) {
	answer, err := s.open(method, path, body)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	if method == "STREAM" {
		return bufio.NewReader(answer.Body).ReadBytes('\n')
	}
	return io.ReadAll(answer.Body)
}
