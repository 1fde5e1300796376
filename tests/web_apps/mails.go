package main

import (
	"crypto/subtle"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"
)

func main() {
	secret, err := os.ReadFile("jobs.secret")
	if err != nil {
		log.Fatal(err)
	}
	expected := []byte("Bearer " + strings.TrimSpace(string(secret)))

	http.HandleFunc("/jobs", func(w http.ResponseWriter, r *http.Request) {
		if subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), expected) != 1 {
			http.Error(w, "wrong secret", http.StatusUnauthorized)
			return
		}
		var mail struct{ To string }
		if err := json.NewDecoder(r.Body).Decode(&mail); err != nil || mail.To == "" {
			http.Error(w, "no address", http.StatusUnprocessableEntity)
			return
		}
		fmt.Printf("job %s: sent to %s\n", r.Header.Get("Plimsoll-Position"), mail.To)
	})
	log.Fatal(http.ListenAndServe("127.0.0.1:"+os.Args[1], nil))
}
