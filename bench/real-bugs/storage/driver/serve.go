package main

import (
	"bufio"
	"fmt"
	"os"
	"strings"
)

func reply(text string) {
	fmt.Println(strings.ReplaceAll(text, "\n", " "))
}

// serve answers the requests of driver.c. A panic is answered as an error, and then ends the process.
func serve(handle func(verb string, words []string) (string, error)) {
	defer func() {
		if cause := recover(); cause != nil {
			reply(fmt.Sprint("error panic: ", cause))
			panic(cause)
		}
	}()
	for input := bufio.NewReader(os.Stdin); ; {
		line, err := input.ReadString('\n')
		if err != nil {
			return
		}
		words := strings.Fields(line)
		answer, err := handle(words[0], words[1:])
		if err != nil {
			answer = "error " + err.Error()
		}
		reply(answer)
	}
}
