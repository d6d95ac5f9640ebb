package follow

import (
	"strings"
	"testing"
	"time"
)

// ago returns the time that is d before the fixed reference time of these tests.
func ago(d time.Duration) time.Time { return time.Unix(1e9, 0).Add(-d) }

// TestHasNews checks that new bytes are reported once. It also checks that the end of a file is
// reported only if the caller has already been notified of the file.
func TestHasNews(t *testing.T) {
	for i, tt := range []struct {
		c    content
		want bool
	}{
		{content{}, false},
		{content{size: 5}, true},
		{content{size: 5, listed: 5}, false},
		{content{size: 5, read: 5}, false},
		{content{size: 6, listed: 5, read: 3}, true},
		{content{size: 5, listed: 4, read: 5}, false},
		{content{size: 5, listed: 5, retry: true}, true}, // the previous read failed
		{content{size: 5, listed: 5, read: 5, retry: true}, false},
		{content{size: 5, listed: 5, read: 5, ended: true}, true},
		{content{size: 5, listed: 5, read: 5, ended: true, endReported: true}, false},
		{content{size: 5, read: 5, ended: true}, true}, // the file was read by an earlier process
		{content{ended: true}, false},                  // the file was never reported to the caller
		{content{size: 5, whole: true}, false},
		{content{size: 5, whole: true, ended: true}, true},
		{content{size: 5, listed: 5, whole: true, ended: true, endReported: true}, false},
	} {
		if got := tt.c.hasUpdates(); got != tt.want {
			t.Errorf("%d: %t", i, got)
		}
	}
}

// TestEndsAt checks that a file at its original path is never considered ended, and that any other
// file is considered ended some time after its last write or rename. Each write after the apparent
// end multiplies that timeout by eight.
func TestEndsAt(t *testing.T) {
	for i, tt := range []struct {
		c    content
		want time.Duration // expected end time, as a duration before the reference time
		ok   bool
	}{
		{content{changed: ago(time.Hour)}, 0, false},
		{content{changed: ago(time.Hour), away: ago(time.Minute)}, 50 * time.Second, true},
		{content{changed: ago(time.Minute), away: ago(time.Hour)}, 50 * time.Second, true},
		{content{changed: ago(time.Hour), away: ago(time.Hour), late: 1}, time.Hour - 80*time.Second, true},
		{content{changed: ago(24 * time.Hour), away: ago(48 * time.Hour), late: 4},
			24*time.Hour - 40960*time.Second, true},
		// The timeout is capped.
		{content{changed: ago(24 * time.Hour), away: ago(48 * time.Hour), late: 9},
			24*time.Hour - 40960*time.Second, true},
		{content{changed: ago(time.Hour), whole: true, late: 3}, time.Hour - Still, true},
	} {
		at, ok := tt.c.endsAt(10 * time.Second)
		if ok != tt.ok || ok && !at.Equal(ago(tt.want)) {
			t.Errorf("%d: %v before, %t", i, ago(0).Sub(at), ok)
		}
	}
}

// TestCanBeForgotten checks that a content is retained for a while even though it has ended, has
// been read, and no longer matches the glob.
func TestCanBeForgotten(t *testing.T) {
	old, young := ago(2*endedFileTime), ago(endedFileTime/2)
	for i, tt := range []struct {
		c    content
		want bool
	}{
		{content{ended: true, read: 5, size: 5, changed: old, away: old}, true},
		{content{ended: true, read: 5, size: 5, changed: old, away: young}, false},
		{content{ended: true, read: 5, size: 5, changed: young, away: old}, false},
		{content{ended: true, read: 5, size: 5, changed: old, away: old, missed: young}, false},
		{content{ended: true, read: 5, size: 5, changed: old, away: young, missed: old}, true},
		{content{ended: true, read: 4, size: 5, changed: old, away: old}, false},
		{content{read: 5, size: 5, changed: old, away: old}, false},
	} {
		if got := tt.c.canBeForgotten(ago(0)); got != tt.want {
			t.Errorf("%d: %t", i, got)
		}
	}
}

// TestUpdate checks that a change in size or modification time revives a file that appeared to have
// ended.
func TestUpdate(t *testing.T) {
	for i, tt := range []struct {
		stat  fileStat
		whole bool
		news  bool
		late  int
	}{
		{fileStat{size: 5, mod: 7}, false, false, 0},
		{fileStat{size: 6, mod: 7}, false, true, 1},
		{fileStat{size: 5, mod: 8}, false, true, 1},
		{fileStat{size: 6, mod: 8}, true, true, 0},
	} {
		c := content{size: 5, mod: 7, ended: true, endReported: true, resumed: true, whole: tt.whole}
		news := c.update(tt.stat, ago(0))
		if news != tt.news || c.late != tt.late || c.ended == news || c.endReported == news || c.resumed ||
			c.size != tt.stat.size || c.mod != tt.stat.mod || news != c.changed.Equal(ago(0)) {
			t.Errorf("%d: news: %t, %+v", i, news, c)
		}
	}
}

// TestIsSettled checks that a modification time is considered reliable once its age exceeds the
// file system's timestamp resolution. For whole-second timestamps, the resolution may be two
// seconds.
func TestIsSettled(t *testing.T) {
	now := time.Unix(1000, 500_000_000)
	for mod, want := range map[time.Time]bool{
		now: false, now.Add(-tick): false, now.Add(-tick - 1): true, now.Add(tick + 1): true, // clock skew
		time.Unix(1000, 0): false, time.Unix(999, 0): false, time.Unix(998, 500_000_000): true, time.Unix(998, 0): true,
	} {
		if got := isSettled(fileStat{mod: mod.UnixNano()}, now); got != want {
			t.Errorf("written %v ago: %t", now.Sub(mod), got)
		}
	}
}

// TestContinuedIn checks when a file is treated as the continuation of a known content. The file
// must match the content's head fingerprint and every later fingerprint that falls within the
// file's size.
func TestContinuedIn(t *testing.T) {
	text := strings.Repeat("a line of a log\n", 200)
	in := strings.NewReader(text)
	head, _ := fingerprintAt(in, fingerprintBytes)
	tail, _ := fingerprintAt(in, 2000)
	last, _ := fingerprintAt(in, 3200)
	known := content{head: head, tail: tail, last: last, read: 2000, size: 3200}
	for name, tt := range map[string]struct {
		c    content
		text string
		want bool
	}{
		"the same":  {known, text, true},
		"with more": {known, text + "more\n", true},
		// some writers roll back data that the follower has not read yet
		"shorter than it was":              {known, text[:2500], true},
		"shorter than what was read":       {known, text[:1999], false},
		"with another end":                 {known, text[:3199] + "x", false},
		"with another line behind":         {known, text[:2500] + "x" + text[2501:], false},
		"with another line before the end": {known, text[:1500] + "x" + text[1501:], false},
		"with another beginning":           {known, "x" + text[1:], false},
		"nothing is known":                 {content{}, text, false},
	} {
		if got := tt.c.isContinuedIn(strings.NewReader(tt.text), int64(len(tt.text))); got != tt.want {
			t.Errorf("%s: %t", name, got)
		}
	}
	// A file that is shorter than the known prefix may still grow to match it.
	for first, want := range map[string]bool{
		"": false, "x": true, text[:1024]: true, "x" + text[1:1024]: false, text[:1023]: true,
	} {
		if got := known.canBeginWith([]byte(first)); got != want {
			t.Errorf("%.10q, %d bytes: %t", first, len(first), got)
		}
	}
}

// TestWhenToLook checks that the poll delay grows up to a limit while idle, and that slow polls run
// less often.
func TestWhenToLook(t *testing.T) {
	const ms = time.Millisecond
	for i, tt := range []struct {
		p    lookSchedule
		want waitWindow
	}{
		{lookSchedule{pause: 5 * ms}, waitWindow{5 * ms, 5 * ms, 5 * ms}},
		{lookSchedule{pause: 800 * ms}, waitWindow{5 * ms, 100 * ms, 800 * ms}},
		{lookSchedule{pause: 800 * ms, cost: 10 * ms}, waitWindow{40 * ms, 100 * ms, 800 * ms}},
		{lookSchedule{pause: 5 * ms, cost: 30 * ms}, waitWindow{120 * ms, 120 * ms, 1500 * ms}},
		{lookSchedule{pause: 5 * ms, cost: time.Second}, waitWindow{4000 * ms, 4000 * ms, 10_000 * ms}},
		{lookSchedule{pause: 800 * ms, due: ago(-30 * ms)}, waitWindow{5 * ms, 100 * ms, 30 * ms}},
		{lookSchedule{pause: 20 * ms, due: ago(-30 * ms)}, waitWindow{5 * ms, 20 * ms, 20 * ms}},
	} {
		tt.p.last = ago(0)
		if got := tt.p.window(ago(0)); got != tt.want {
			t.Errorf("%d: %v, not %v", i, got, tt.want)
		}
		later := waitWindow{tt.want.least - 3*ms, tt.want.grown - 3*ms, tt.want.latest}
		if !tt.p.due.IsZero() && tt.want.latest == 30*ms {
			later.latest -= 3 * ms
		}
		if got := tt.p.window(ago(-3 * ms)); got != later {
			t.Errorf("%d, 3 ms later: %v, not %v", i, got, later)
		}
	}
	if got, want := (waitWindow{40 * ms, 50 * ms, 30 * ms}).within(45*ms),
		(waitWindow{40 * ms, 45 * ms, 40 * ms}); got != want {
		t.Errorf("%v, not %v", got, want)
	}
	if got, want := (waitWindow{40 * ms, 50 * ms, 90 * ms}).within(20*ms),
		(waitWindow{20 * ms, 20 * ms, 20 * ms}); got != want {
		t.Errorf("%v, not %v", got, want)
	}
	var p lookSchedule
	for _, want := range []time.Duration{5, 10, 20, 40, 80, 160, 320, 640, 1000, 1000} {
		if p.setPause(time.Now(), false); p.pause != want*ms {
			t.Errorf("a pause of %v, not %v", p.pause, want*ms)
		}
	}
	if p.setPause(time.Now(), true); p.pause != minPause {
		t.Errorf("a pause of %v after news", p.pause)
	}
	for _, at := range []time.Time{ago(5), ago(7), ago(6)} {
		p.lookBy(at)
	}
	if !p.due.Equal(ago(7)) {
		t.Errorf("a look is due %v before", ago(0).Sub(p.due))
	}
}
