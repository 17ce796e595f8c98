package page

import (
	"bytes"
	"fmt"
	"html"
	"math"
	"sort"
	"strings"
	"time"

	"report/faults"
	"report/history"
	"report/runs"
)

const (
	width, left, right = 760, 170, 730
	blue, red, grey    = "#2166ac", "#d6301d", "#ececec"
)

type picture struct{ bytes.Buffer }

func newPicture(height int, title string) *picture {
	p := &picture{}
	fmt.Fprintf(p, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" font-family="sans-serif" font-size="13">`+"\n", width, height)
	p.box(0, 0, width, float64(height), "white")
	p.text(12, 22, "start", title)
	return p
}

func (p *picture) box(x, y, width, height float64, colour string) {
	if width > 0 && height > 0 {
		fmt.Fprintf(p, `<rect x="%.1f" y="%.1f" width="%.1f" height="%.1f" fill="%s"/>`+"\n", x, y, width, height, colour)
	}
}

func (p *picture) text(x, y float64, anchor, text string) {
	fmt.Fprintf(p, `<text x="%.1f" y="%.1f" text-anchor="%s">%s</text>`+"\n", x, y, anchor, html.EscapeString(text))
}

func (p *picture) legend(x float64, colour, text string) {
	p.box(x, 35, 12, 12, colour)
	p.text(x+17, 46, "start", text)
}

func (p *picture) end() []byte { return append(p.Bytes(), "</svg>\n"...) }

// drawTimeline shows each system's first isolation of the leader, with a line for each acknowledged write.
func drawTimeline(systems []Runs) []byte {
	const from, to, top, lane = -time.Second, 8 * time.Second, 60, 44
	x := func(at time.Duration) float64 { return left + (right-left)*float64(at-from)/float64(to-from) }
	p := newPicture(top+lane*len(systems)+28, "One failover: each line is an acknowledged write")
	p.legend(left, blue, "kept")
	p.legend(left+80, red, "lost")
	p.legend(left+160, grey, "the leader is cut off from the other nodes")
	for i, all := range systems {
		y, isDrawn := float64(top+lane*i), false
		p.text(left-10, y+lane/2+4, "end", all.System())
		all.eachFault(func(result runs.Result, fault history.Fault, _ time.Duration) {
			if fault.Name != faults.Isolate || isDrawn {
				return
			}
			isDrawn = true
			p.box(x(0), y, x(fault.End-fault.Begin)-x(0), lane, grey)
			for fate, times := range [][]time.Duration{result.Kept, result.Lost} {
				fmt.Fprintf(p, `<path stroke="%s" d="M0 0`, []string{blue, red}[fate])
				for _, at := range times {
					if at -= fault.Begin; at >= from && at <= to {
						fmt.Fprintf(p, "M%.1f %.0fv%d", x(at), y+8, lane-16)
					}
				}
				p.WriteString("\"/>\n")
			}
		})
	}
	for at := from; at <= to; at += time.Second {
		p.text(x(at), float64(top+lane*len(systems)+18), "middle", fmt.Sprint(at.Seconds(), " s"))
	}
	return p.end()
}

// drawOutages has a row for each kind of fault, and a column for each system.
func drawOutages(systems []Runs) []byte {
	const top, row, first = 58, 19, left + 25
	var names []string
	longest, column := 0.0, float64(width-first)/float64(len(systems))
	for _, step := range systems[0][0].Steps {
		names = append(names, step.Names[0])
		for _, all := range systems {
			longest = math.Max(longest, all.Outage(step.Names[0]))
		}
	}
	sort.Strings(names)
	p := newPicture(top+row*len(names)+10, "Seconds of downtime, for each kind of fault at the leader")
	for i, all := range systems {
		x := first + column*float64(i)
		p.text(x, 48, "start", strings.Replace(all.System(), " with", ",", 1))
		for j, name := range names {
			y, length := float64(top+row*j), (column-40)*all.Outage(name)/longest
			if i == 0 {
				p.text(first-10, y+12, "end", name)
			}
			p.box(x, y+1, length, row-5, blue)
			p.text(x+length+4, y+12, "start", fmt.Sprintf("%.1f", all.Outage(name)))
		}
	}
	return p.end()
}
