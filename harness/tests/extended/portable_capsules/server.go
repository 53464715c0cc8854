// A register store that prints facts about its machine. Go's map order depends on the CPU's hash instructions.
package main

import (
	"bufio"
	"fmt"
	"io"
	"math/rand"
	"net"
	"net/textproto"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

var registers sync.Map

func serve(connection net.Conn) {
	defer connection.Close()
	reader := textproto.NewReader(bufio.NewReader(connection))
	for {
		line, err := reader.ReadLine()
		if err != nil {
			return
		}
		request := strings.Fields(line)
		headers, _ := reader.ReadMIMEHeader()
		length, _ := strconv.Atoi(headers.Get("Content-Length"))
		body := make([]byte, length)
		io.ReadFull(reader.R, body)
		if request[0] == "PUT" {
			registers.Store(request[1], body)
		}
		status, response := 404, []byte{}
		if value, exists := registers.Load(request[1]); exists {
			status, response = 200, value.([]byte)
		}
		fmt.Println(time.Now().UnixNano(), line, rand.Int())
		fmt.Fprintf(connection, "HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n%s", status, len(response), response)
	}
}

func main() {
	rand.Seed(time.Now().UnixNano())
	var limit syscall.Rlimit
	syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit)
	path, _ := os.Executable()
	info, _ := os.Stat(path)
	fmt.Println(limit, path, info.Sys(), os.Getenv("GODEBUG"))
	words := map[string]bool{}
	for number := 0; number < 40; number++ {
		words[strconv.Itoa(number)] = true
	}
	for word := range words {
		fmt.Print(word, " ")
	}
	fmt.Println()
	listener, _ := net.Listen("tcp", ":80")
	for {
		connection, _ := listener.Accept()
		go serve(connection)
	}
}
