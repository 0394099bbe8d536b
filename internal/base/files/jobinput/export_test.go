package jobinput

var CheckReplaced = checkReplaced
