package redlock

// Errors, as programs tell them apart.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

func TestEachStatusHasAText(t *testing.T) {
	header, err := os.ReadFile("../include/redlock/errors.h")
	if err != nil {
		t.Skip(err) // The package is used on its own.
	}
	all := regexp.MustCompile(`\tX\((E\w+), (-\d+),`).FindAllStringSubmatch(string(header), -1)
	if len(all) < 10 {
		t.Fatal(all)
	}
	inner := map[string]bool{"ETIMEDOUT": true, "ECANCELED": true} // Programs get the error of the context in place of these.
	never := map[string]bool{"EFORKED": true, "ETHREAD": true, "EABANDONED": true}
	seen := map[string]bool{}
	for _, each := range append(all, []string{"", "at risk", strconv.Itoa(int(ErrAtRisk))}) {
		number, _ := strconv.Atoi(each[2])
		text := Status(number).Error()
		if !inner[each[1]] && !never[each[1]] && (text == fmt.Sprint("status ", number) || seen[text]) {
			t.Error(each[1], text)
		}
		seen[text] = true
	}
	if text := Status(-99).Error(); text != "status -99" {
		t.Error(text)
	}
}

func TestErrorsAreToldApart(t *testing.T) {
	t.Parallel()
	client := connected(t)
	taken(t, client, "apart", nil)
	_, err := client.TryLock("apart", nil)
	err = fmt.Errorf("billing: %w", err)
	var status Status
	var whole *Error
	if !errors.Is(err, ErrHeld) || errors.Is(err, ErrInvalid) || errors.Is(err, context.DeadlineExceeded) {
		t.Error(err)
	}
	if !errors.As(err, &status) || status != ErrHeld || !errors.As(err, &whole) || len(whole.Answers) != len(cluster(t)) {
		t.Errorf("%v %+v", status, whole)
	}
}

func TestALockCanBePrinted(t *testing.T) {
	t.Parallel()
	client := connected(t)
	options := &Options{Token: "a secret", Renew: true}
	lock := taken(t, client, "printed", options)
	locker, err := client.Locker("printed", options)
	if err != nil {
		t.Fatal(err)
	}
	if text := fmt.Sprintf("%v, %+v, %s", lock, lock, locker); text != `lock "printed", lock "printed", locker "printed"` {
		t.Error(text)
	}
	if text := fmt.Sprintf("%+v", client); strings.Contains(text, "127.0.0.1") {
		t.Error(text)
	}
}
