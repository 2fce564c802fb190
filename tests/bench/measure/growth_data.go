package main

import (
	"fmt"
	"io"
	"strings"
)

// The usual amounts of `./dev bench growth`. Ten times as much is within the default limits.
const (
	usualFolders  = 200 // of 100 keys each, written ten at a time
	usualLeases   = 2000
	usualWatches  = 2000
	usualSessions = 500
	usualLocks    = 200
	usualUsers    = 300
	usualRoles    = 90
	// The user root has these beside its own. Each role has 100 prefixes.
	usualRolesOfRoot = 3
)

// Returns the texts for the numbers below `count`.
func joined(count int, separator string, text func(int) string) string {
	texts := make([]string, count)
	for i := range texts {
		texts[i] = text(i)
	}
	return strings.Join(texts, separator)
}

func (s *sweep) fill(times int) {
	repeat := func(count int, method string, request func(i int) (path, body string)) {
		forEach(count*times, 16, func(_, i int) {
			path, body := request(i)
			must(s.ask(method, path, body))
		})
	}
	s.fields["feature_level"] = fmt.Sprint(s.setting("feature_level"))
	check(s.set("session_ttl_ms", 3_600_000))
	repeat(usualFolders*10, "POST", func(txn int) (string, string) {
		return "/txn", `{"success":[` + joined(10, ",", func(i int) string {
			return fmt.Sprintf(`{"op":"put","key":"data/%06d/%d","value":%q}`,
				txn/10, txn%10*10+i, smallText())
		}) + "]}"
	})
	s.fields["filled"] = fmt.Sprintf("%.0f", s.leader().status("revision"))
	repeat(usualLeases, "PUT",
		func(i int) (string, string) { return fmt.Sprintf("/kv/leased/%d?ttl=1h", i), "" })
	repeat(usualSessions, "POST", func(int) (string, string) { return "/session", "" })
	repeat(usualLocks, "POST",
		func(i int) (string, string) { return fmt.Sprintf("/lock/held%d?ttl=1h", i), "" })
	repeat(usualRoles, "PUT", func(role int) (string, string) {
		prefixes := joined(100, ",",
			func(i int) string { return fmt.Sprintf(`{"prefix":"team/%d/%d/"}`, i, role) })
		return fmt.Sprint("/auth/roles/role", role),
			fmt.Sprintf(`{"read":[%s],"write":[%[1]s]}`, prefixes)
	})
	repeat(usualUsers, "POST", func(i int) (string, string) {
		return fmt.Sprint("/auth/users/user", i), fmt.Sprintf(`{"roles":["role%d"]}`, i%usualRoles)
	})
	roles := joined(usualRolesOfRoot*times, ",",
		func(i int) string { return fmt.Sprintf(`"role%d"`, i) })
	s.keepFields(must(s.ask("POST", "/auth/users/root", `{"roles":["root",`+roles+"]}")))
	s.token = s.fields["token"]
	must(s.ask("POST", "/auth/enable", `{"insecure_peers":true}`))
	s.watchOtherKeys(usualWatches * times)
	awaitQuiet(s.servers)
}

// Opens watches of keys, prefixes and overlapping ranges, none of which a step changes. They end
// with the servers.
func (s *sweep) watchOtherKeys(count int) {
	const perStream = 250
	ends := []string{"", `,"range_end":"<data/x%d0>"`, `,"range_end":"<data/z%d>"`}
	for first := 0; first < count; first += perStream {
		body := joined(perStream, "", func(i int) string {
			end := strings.ReplaceAll(ends[i%len(ends)], "%d", fmt.Sprint(first+i))
			return s.expand(fmt.Sprintf(`{"create_request":{"key":"<data/x%d/>"%s}}`, first+i, end))
		})
		go io.Copy(io.Discard, must(s.open("POST", "/v3/watch", body)).Body)
	}
}
