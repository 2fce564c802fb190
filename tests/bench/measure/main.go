// The measurements of docs/reference/performance.md. ./dev bench builds this program into build/,
// beside the launcher, and runs it.
//
//	bench_measure NAME [--help] [OPTION...] [-- SERVER_OPTION...]
//
// Each cluster is measured by a child process, a "part", which reports figures by name. So a
// failure ends only that part, with its servers and clients. The parent prints the figures as
// tables: see table.go. The logs stay in build/bench/NAME until the next run.
package main

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"
)

type measurement struct {
	help     string
	options  options
	operands string         // pattern of the arguments that are not options
	run      func(*run)     // starts the parts, and prints the tables
	part     func(*cluster) // starts the servers, and reports figures
}

func measurements() map[string]measurement {
	return map[string]measurement{
		"backup": backup(), "compare": comparison(false), "cpu": cpu(), "etcd": comparison(true),
		"failover": failover(), "kubernetes": kubernetes(), "listing": listing(),
		"metrics": metrics(), "neighbours": neighbours(), "objects": objects(),
		"instructions": instructions(), "overload": overload(), "stalls": stalls(),
		"conditions": conditions(), "idle": idleCost(), "growth": growth(),
	}
}

// Each option has a default and the pattern of its values. Without a pattern, it is a switch.
type options map[string]struct{ value, pattern string }

const (
	positive   = "[1-9][0-9]*"
	systemList = "anchor|etcd|anchor,etcd|etcd,anchor"
	// The variable that passes a setup to a part.
	partVariable = "BENCH_PART"
)

// A setup says what to measure.
type setup struct {
	Name          string
	Options       map[string]string // also what a run passes to its parts
	Operands      []string
	ServerOptions []string
	Build         string // the directory with this program
	System        string // anchor or etcd
	Programs      string // the directory with anchor and anchorctl
	Directory     string // for logs. Its subdirectories are deleted after each part.
}

// Returns 0 for an option without a value.
func (s setup) number(option string) int {
	number, _ := strconv.Atoi(s.Options[option])
	return number
}

func (s setup) seconds(option string) time.Duration {
	return time.Duration(s.number(option)) * time.Second
}

func (s setup) list(option string) []string { return strings.Split(s.Options[option], ",") }

func (s setup) has(option, item string) bool { return contains(s.list(option), item) }

// Returns whether the operands include the name, or there are none.
func (s setup) selects(name string) bool { return s.Operands == nil || contains(s.Operands, name) }

func (s setup) path(name string) string { return filepath.Join(s.Directory, name) }

// Returns the setup for "anchor", for "etcd", or for the anchor in another directory.
func (s setup) on(system string) setup {
	if system == "anchor" || system == "etcd" {
		s.System = system
	} else {
		s.Programs = must(filepath.Abs(system))
	}
	return s
}

// Ends the program unless anchor and anchorctl exist.
func (s setup) requirePrograms() {
	for _, name := range []string{"anchor", "anchorctl"} {
		must(exec.LookPath(filepath.Join(s.Programs, name)))
	}
}

// Returns a command that runs this program as a part.
func (s setup) child() *exec.Cmd {
	child := command(must(os.Executable()))
	child.Env = append(os.Environ(), partVariable+"="+string(must(json.Marshal(s))))
	return child
}

// Returns a command whose process ends with this one.
func command(words ...string) *exec.Cmd {
	c := exec.Command(words[0], words[1:]...)
	c.Stderr, c.SysProcAttr = os.Stderr, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return c
}

// A message goes from a part to its run.
type message struct {
	Subject string
	Figures figures
	Note    string
	Fails   bool
}

// Adds figures to a subject, which is a column or a row of a table. Omits undefined numbers.
func report(subject string, f figures) {
	for name := range f {
		if number, is := f[name].(float64); is && (math.IsNaN(number) || math.IsInf(number, 0)) {
			delete(f, name)
		}
	}
	check(json.NewEncoder(os.Stdout).Encode(message{Subject: subject, Figures: f}))
}

// Adds a line below the tables.
func note(format string, values ...any) {
	check(json.NewEncoder(os.Stdout).Encode(message{Note: fmt.Sprintf(format, values...)}))
}

// Like note, but also makes the run fail at its end.
func wrong(format string, values ...any) {
	text := "**" + fmt.Sprintf(format, values...) + "**"
	check(json.NewEncoder(os.Stdout).Encode(message{Note: text, Fails: true}))
}

func progress(format string, values ...any) {
	fmt.Fprintln(os.Stderr, time.Now().Format("15:04:05"), fmt.Sprintf(format, values...))
}

type run struct {
	setup
	parts  int
	notes  []string
	failed bool
}

func (r *run) note(format string, values ...any) {
	if text := fmt.Sprintf(format, values...); !contains(r.notes, text) {
		r.notes = append(r.notes, text)
	}
}

// Runs a part, and returns its subjects in their order, even if it fails.
func (r *run) measure(s setup) (subjects []figures) {
	r.parts++
	s.Directory = r.path(fmt.Sprint(r.parts, "-", s.System))
	check(os.Mkdir(s.Directory, 0o777))
	child := s.child()
	messages := json.NewDecoder(must(child.StdoutPipe()))
	interrupted := make(chan os.Signal, 1)
	signal.Notify(interrupted, os.Interrupt, syscall.SIGTERM)
	defer signal.Stop(interrupted)
	check(child.Start())
	stop := every(100*time.Millisecond, func() {
		if len(interrupted) > 0 {
			child.Process.Kill()
		}
	})
	for m := (message{}); messages.Decode(&m) == nil; m = (message{}) {
		r.failed = r.failed || m.Fails
		if m.Note != "" {
			r.note("%s", m.Note)
		} else if known := find(subjects, m.Subject); known != nil {
			known.add("", m.Figures)
		} else {
			subjects = append(subjects, figures{"title": m.Subject}.add("", m.Figures))
		}
	}
	if child.Wait() != nil {
		r.failed = true
		r.note("**A measurement of %s has failed**; its logs are in %s.", s.System, s.Directory)
	}
	stop()
	for _, entry := range must(os.ReadDir(s.Directory)) {
		// The servers of a failed part may still write for a moment.
		poll(100*time.Millisecond, 5*time.Second,
			func() bool { return !entry.IsDir() || os.RemoveAll(s.path(entry.Name())) == nil })
	}
	if len(interrupted) > 0 {
		os.Exit(130)
	}
	return subjects
}

// Ends the program after --help, and for an argument that the measurement does not take.
func (s *setup) parse(m measurement, arguments []string) {
	matches := func(pattern, text string) bool {
		return text != "" && regexp.MustCompile("^("+pattern+")$").MatchString(text)
	}
	for name, option := range m.options {
		s.Options[name] = option.value
	}
	for ; len(arguments) > 0; arguments = arguments[1:] {
		word, name := arguments[0], strings.TrimPrefix(arguments[0], "--")
		option, known := m.options[name]
		switch known = known && name != word; {
		case word == "--":
			s.ServerOptions = arguments[1:]
			return
		case word == "--help":
			fmt.Println(m.help)
			os.Exit(0)
		case known && option.pattern == "":
			s.Options[name] = "yes"
		case known && len(arguments) > 1 && matches(option.pattern, arguments[1]):
			s.Options[name], arguments = arguments[1], arguments[1:]
		case matches(m.operands, word):
			s.Operands = append(s.Operands, word)
		default:
			fmt.Fprintf(os.Stderr, "bench: cannot use '%s'; see ./dev bench %s --help\n",
				strings.Join(arguments, " "), s.Name)
			os.Exit(2)
		}
	}
}

func main() {
	if text := os.Getenv(partVariable); text != "" {
		c := &cluster{}
		check(json.Unmarshal([]byte(text), &c.setup))
		measurements()[c.Name].part(c)
		c.close()
		return
	}
	if len(os.Args) < 2 || measurements()[os.Args[1]].run == nil {
		fail("unknown measurement; see ./dev bench help")
	}
	name, build, began := os.Args[1], filepath.Dir(must(os.Executable())), time.Now()
	programs := os.Getenv("BENCH_PROGRAMS")
	r := &run{setup: setup{Name: name, Options: map[string]string{}, Build: build, System: "anchor",
		Programs:  must(filepath.Abs(choose(programs == "", build, programs))),
		Directory: filepath.Join(build, "bench", name)}}
	r.parse(measurements()[name], os.Args[2:])
	check(os.RemoveAll(r.Directory))
	check(os.MkdirAll(r.Directory, 0o777))
	// The user's proxy, and configuration of anchorctl and etcd, must have no effect.
	os.Setenv("XDG_CONFIG_HOME", r.Directory)
	os.Setenv("no_proxy", "*")
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "ETCD") {
			os.Unsetenv(name)
		}
	}
	measurements()[name].run(r)
	r.note("The machine has %d cores, and the run took %.0f seconds.",
		runtime.NumCPU(), time.Since(began).Seconds())
	fmt.Println("- " + strings.Join(r.notes, "\n- "))
	os.Exit(choose(r.failed, 1, 0))
}
