// This is a node's side of Octo's protocol over QUIC, written from docs/kernel/transport.md with quic-go and
// flynn/noise. It shares no code with Octo. test_quic_interop.py runs it against octod.
//
// usage: peer dial|listen|unbound ADDRESS PRIVATE-KEY-FILE PUBLIC-KEY-FILE-OF-THE-OTHER CLUSTER SELF OTHER
//
// It authenticates, waits for a message of the kernel, asks to run a command in the lane
// for requests, and prints the answer. "unbound" dials, but leaves the TLS exporter out of Noise.
package main

import (
	"bytes"
	"context"
	"crypto/ecdh"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log"
	"math/big"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/flynn/noise"
	"github.com/quic-go/quic-go"
)

type hello struct {
	Cluster                uint64
	From, To               uint32
	What, Tag, Lanes, Zero uint8
	MessageBytes           uint32
}

var order = binary.LittleEndian

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func expect(holds bool, otherwise string) {
	if !holds {
		check(errors.New(otherwise))
	}
}

func key(path string) []byte {
	return must(hex.DecodeString(strings.Split(string(must(os.ReadFile(path))), "-")[2]))
}

func read(stream io.Reader, size int) []byte {
	data := make([]byte, size)
	must(io.ReadFull(stream, data))
	return data
}

func message(stream io.Reader) []byte {
	return read(stream, int(order.Uint32(read(stream, 4))))
}

func connect(ctx context.Context, dials bool, address string) (*quic.Conn, *quic.Stream) {
	config := &tls.Config{NextProtos: []string{"octo/1"}, InsecureSkipVerify: true, SessionTicketsDisabled: true}
	if dials {
		conn := must(quic.DialAddr(ctx, address, config, nil))
		return conn, must(conn.OpenStreamSync(ctx))
	}
	public, private, err := ed25519.GenerateKey(rand.Reader)
	check(err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour)}
	certificate := must(x509.CreateCertificate(rand.Reader, template, template, public, private))
	config.Certificates = []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: private}}
	conn := must(must(quic.ListenAddr(address, config, nil)).Accept(ctx))
	return conn, must(conn.AcceptStream(ctx))
}

// authenticate returns the other side's HELLO or WELCOME.
func authenticate(stream *quic.Stream, config noise.Config, other []byte, own hello) hello {
	state := must(noise.NewHandshakeState(config))
	var back *noise.CipherState
	put := func(payload []byte) {
		data, _, second, err := state.WriteMessage(nil, payload)
		check(err)
		back = second
		must(stream.Write(data))
	}
	take := func(size int) []byte {
		payload, _, second, err := state.ReadMessage(nil, read(stream, size))
		check(err)
		back = second
		return payload
	}
	var text []byte
	if config.Initiator {
		put(nil)
		take(96)
		put(must(binary.Append(nil, order, own)))
		text = must(back.Decrypt(nil, nil, read(stream, 40)))
	} else {
		take(32)
		put(nil)
		text = take(88)
		own.What = 1
		must(stream.Write(must(back.Encrypt(nil, nil, must(binary.Append(nil, order, own))))))
	}
	expect(bytes.Equal(state.PeerStatic(), other), "the other side has another key")
	var theirs hello
	must(binary.Decode(text, order, &theirs))
	return theirs
}

func main() {
	expect(len(os.Args) == 8, "see the comment in main.go for the arguments")
	time.AfterFunc(time.Minute, func() { log.Fatal("timed out") })
	ctx, mode := context.Background(), os.Args[1]
	number := func(at int) uint64 { return must(strconv.ParseUint(os.Args[at], 10, 64)) }
	own := hello{Cluster: number(5), From: uint32(number(6)), To: uint32(number(7)), Lanes: 0b1110, MessageBytes: 1 << 20}
	private := must(ecdh.X25519().NewPrivateKey(key(os.Args[3])))

	conn, first := connect(ctx, mode != "listen", os.Args[2])
	session := conn.ConnectionState().TLS
	binding := must(session.ExportKeyingMaterial("EXPORTER-octo-noise", nil, 32))
	if mode == "unbound" {
		clear(binding)
	}
	theirs := authenticate(first, noise.Config{
		CipherSuite:   noise.NewCipherSuite(noise.DH25519, noise.CipherChaChaPoly, noise.HashBLAKE2b),
		Pattern:       noise.HandshakeXX,
		Initiator:     mode != "listen",
		Prologue:      append([]byte("octoquic"), binding...),
		StaticKeypair: noise.DHKey{Private: private.Bytes(), Public: private.PublicKey().Bytes()},
	}, key(os.Args[4]), own)
	expect(theirs.Cluster == own.Cluster && theirs.From == own.To && theirs.To == own.From, "wrong identity")
	expect(theirs.What == 1 || mode == "listen", "not welcome")

	fmt.Printf("kernel %d\n", len(message(must(conn.AcceptUniStream(ctx)))))
	must(conn.OpenUniStreamSync(ctx)) // This is the kernel's lane, in which this side stays silent.
	const command, answer, token = "\x11", "\x12", "12345678"
	request := []byte(command + token + "transfer 9")
	must(must(conn.OpenUniStreamSync(ctx)).Write(append(order.AppendUint32(nil, uint32(len(request))), request...)))
	for requests := must(conn.AcceptUniStream(ctx)); ; {
		if text, found := bytes.CutPrefix(message(requests), []byte(answer+token)); found {
			fmt.Printf("answer %s\n", text)
			break
		}
	}
	check(conn.CloseWithError(0, ""))
}
