package op

import "sync"

// Reservation holds part of a process's budget for memory outside of operators, such as a request
// body or a prepared statement. Unlike an Account, it keeps its size when growing fails. It is safe
// for concurrent use. A nil Reservation, which a nil budget returns, has no limit.
type Reservation struct {
	mu      sync.Mutex
	account *Account
}

// Reserve returns an empty reservation. purpose names it in errors. Release must follow.
func (m *Memory) Reserve(purpose string) *Reservation {
	if m == nil {
		return nil
	}
	return &Reservation{account: m.Share(0, 0).Account(purpose)}
}

// Grow adds bytes, or returns an *ExhaustedError.
func (r *Reservation) Grow(bytes int64) error {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	err := r.account.Add(bytes)
	if err != nil {
		_ = r.account.Add(-bytes) // shrinking never fails
	}
	return err
}

// Shrink returns bytes to the budget, at most as many as are held.
func (r *Reservation) Shrink(bytes int64) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	_ = r.account.Set(max(0, r.account.held-bytes)) // shrinking never fails
}

// Release returns all bytes to the budget. The reservation may grow again afterwards.
func (r *Reservation) Release() {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.account.Close()
}
