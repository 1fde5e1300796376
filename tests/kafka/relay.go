// One connection to a broker, for relay.py: relay ADDRESS SOURCE_IP
// Each line of the input is a request in JSON, with the field names of kmsg. Each line of the output is its response.
// The program ends when its input or the connection does.
package main

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"log"
	"net"
	"os"
	"reflect"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func main() {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(os.Args[2])}}
	connection, err := dialer.Dial("tcp", os.Args[1])
	must(err)
	keys := map[string]kmsg.Key{}
	for key := range kmsg.Key(kmsg.MaxKey + 1) {
		keys[key.Name()] = key
	}
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	input.UseNumber()
	for {
		var line struct {
			Name    string
			Version int16
			Fields  map[string]any
		}
		must(input.Decode(&line))
		key, isKnown := keys[line.Name]
		if !isKnown {
			log.Fatalf("there is no request %s", line.Name)
		}
		request := key.Request()
		fill(reflect.ValueOf(request).Elem(), line.Fields)
		request.SetVersion(line.Version)
		response := exchange(connection, request)
		if versions, ok := response.(*kmsg.ApiVersionsResponse); ok {
			byName := map[string][2]int16{}
			for _, api := range versions.ApiKeys {
				byName[kmsg.NameForKey(api.ApiKey)] = [2]int16{api.MinVersion, api.MaxVersion}
			}
			must(output.Encode(byName))
		} else {
			must(output.Encode(response))
		}
	}
}

func exchange(connection net.Conn, request kmsg.Request) kmsg.Response {
	must(connection.SetDeadline(time.Now().Add(time.Minute)))
	_, err := connection.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID("relay")).AppendRequest(nil, request, 1))
	must(err)
	var length uint32
	must(binary.Read(connection, binary.BigEndian, &length))
	body := make([]byte, length)
	_, err = io.ReadFull(connection, body)
	must(err)
	response := request.ResponseKind()
	body = body[4:]
	if response.IsFlexible() && request.Key() != int16(kmsg.ApiVersions) {
		body = body[1:]
	}
	must(response.ReadFrom(body))
	return response
}

// Unlike json.Unmarshal, this gives nested structs their defaults, and takes a number for an enum.
func fill(target reflect.Value, value any) {
	fields, isObject := value.(map[string]any)
	items, isList := value.([]any)
	number, isNumber := value.(json.Number)
	switch {
	case isObject:
		target.Addr().Interface().(interface{ Default() }).Default()
		for name, field := range fields {
			if !target.FieldByName(name).IsValid() {
				log.Fatalf("%s has no field %s", target.Type(), name)
			}
			fill(target.FieldByName(name), field)
		}
	case isList && target.Kind() == reflect.Slice:
		target.Set(reflect.MakeSlice(target.Type(), len(items), len(items)))
		for index, item := range items {
			fill(target.Index(index), item)
		}
	case isNumber && target.CanInt():
		integer, err := number.Int64()
		must(err)
		target.SetInt(integer)
	default:
		text, err := json.Marshal(value)
		must(err)
		must(json.Unmarshal(text, target.Addr().Interface()))
	}
}

func must(err error) {
	if errors.Is(err, io.EOF) {
		os.Exit(0)
	} else if err != nil {
		log.Fatal(err)
	}
}
