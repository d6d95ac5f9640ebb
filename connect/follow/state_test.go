package follow

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestResume(t *testing.T) {
	t.Parallel()
	for name, meanwhile := range map[string]func(l *logger){
		"nothing": func(*logger) {},
		"grown":   func(l *logger) { l.burst("app.log", 9) },
		"rotated": func(l *logger) {
			l.burst("app.log", 9)
			l.shift()
			l.burst("app.log", 9)
		},
		"rotated three times": func(l *logger) {
			for range 3 {
				l.burst("app.log", 9)
				l.shift()
			}
			l.burst("app.log", 9)
		},
		"truncated, grown further": func(l *logger) {
			l.truncate("app.log", 0)
			l.burst("app.log", 200)
		},
		"copied and truncated": func(l *logger) {
			l.burst("app.log", 9)
			l.copy("app.log", "app.log.1")
			l.truncate("app.log", 0)
			l.burst("app.log", 200)
		},
		"replaced": func(l *logger) {
			l.remove("app.log")
			l.burst("app.log", 30)
		},
	} {
		for _, pattern := range []string{"app.log", "app.log*"} {
			for _, remounted := range []bool{false, true} {
				t.Run(fmt.Sprint(name, " ", pattern, " ", remounted), func(t *testing.T) {
					l := newLogger(t)
					l.write("app.log.1", "older than the follower\n")
					if pattern == "app.log*" {
						l.must["older than the follower"]++
					}
					l.burst("app.log", 30)
					r := l.follow(pattern, Options{})
					for range 2 {
						r.has(l.must)
						r.restart(l.path(pattern), Options{}, func(s *State) {
							for i := range s.Files {
								if remounted {
									s.Files[i].Key.Dev += 7
								}
							}
							meanwhile(l)
						})
					}
					r.exactly(l.must)
				})
			}
		}
	}
}

// TestResumeWithinARow checks that a row that was half written at the checkpoint is read whole
// after resuming.
func TestResumeWithinARow(t *testing.T) {
	l := newLogger(t)
	l.burst("app.log", 5)
	r := l.follow("app.log", Options{})
	r.has(l.must)
	l.write("app.log", "half a ")
	looks := 0
	r.until("the half row was listed", func() bool {
		if looks == 0 {
			looks = r.total + 3
		}
		return r.total > looks
	})
	l.must["half a row"]++
	r.restart(l.path("app.log"), Options{}, func(*State) { l.write("app.log", "row\n") })
	r.exactly(l.must)
}

// TestStateOfRotatedFile checks that the state keeps the position of a rotated file while the file
// may grow or has unread data. After that, only its key is kept, so that it is not read again.
func TestStateOfRotatedFile(t *testing.T) {
	for name, tc := range map[string]struct {
		quiet time.Duration
		taken bool
		files int      // number of files in the state
		next  []string // ranges that the next process reads
	}{
		"it may grow":          {time.Hour, true, 2, []string{"file 1 from 4 to 9"}},
		"it has ended":         {time.Nanosecond, true, 1, nil},
		"ended, but not taken": {time.Nanosecond, false, 2, []string{"file 1 from 0 to 4", "file 2 from 0 to 4"}},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLogger(t)
			look := func(f *Follower) (news []string) {
				t.Helper()
				list, err := f.FindChanges(t.Context())
				l.check(err)
				for _, x := range list {
					news = append(news, fmt.Sprintf("file %d from %d to %d", x.ID, x.From, x.Size))
					if tc.taken {
						f.Read(x.ID, x.Size)
					}
				}
				return news
			}
			f, err := New(l.path("app.log"), Options{Quiet: tc.quiet})
			l.check(err)
			l.write("app.log", "one\n")
			look(f)
			l.rename("app.log", "app.log.1")
			for range missedLooks + 2 {
				look(f)
			}
			if s := f.State(); len(s.Files) != 1 {
				t.Errorf("the last file of a name is forgotten: %+v", s)
			}
			l.rename("app.log.1", "app.log")
			look(f)
			l.shift()
			l.write("app.log", "two\n")
			for range missedLooks {
				look(f)
				if s := f.State(); len(s.Files) != 2 {
					t.Errorf("a file is forgotten that a few looks may have missed: %+v", s)
				}
			}
			look(f)
			s := f.State()
			l.check(f.Close())
			if len(s.Files) != tc.files || len(s.Old) != 2-tc.files {
				t.Errorf("%d files, not %d: %+v", len(s.Files), tc.files, s)
			}
			if tc.quiet == time.Hour {
				l.write("app.log.1", "late\n")
			}
			f, err = Resume(l.path("app.log"), s, Options{Quiet: time.Hour})
			l.check(err)
			if got := look(f); !slices.Equal(got, tc.next) {
				t.Errorf("the next process reads %q, not %q", got, tc.next)
			}
			l.check(f.Close())
		})
	}
}

// TestStateOfRemovedFile checks that a removed file is marked Gone only after it has been fully
// read.
func TestStateOfRemovedFile(t *testing.T) {
	l := newLogger(t)
	l.burst("a.log", 5)
	f, err := New(l.path("a.log"), Options{})
	l.check(err)
	defer f.Close()
	find(t, f, 0)
	l.remove("a.log")
	find(t, f, 0)
	for _, isRead := range []bool{false, true} {
		if isRead {
			f.Read(1, f.State().Files[0].Size)
		}
		if files := f.State().Files; len(files) != 1 || files[0].Gone != isRead {
			t.Errorf("read: %t: %+v", isRead, files)
		}
	}
}
