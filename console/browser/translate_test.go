package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/message"
)

func TestTranslate_ComposedMessages(t *testing.T) {
	_, address := serve(t, console.Config{})
	p := open(t, address)
	p.visit("")

	f := fmt.Sprintf
	for _, tc := range []struct{ name, english, want string }{
		{"nested", f(message.WaitingFor, f(message.AndMore, f(message.NamedStep, "pay"), 2)), `等待步骤 "pay" 和另外 2 个`},
		{"indexed arguments", f(message.TaskUnschedulable, 3, "pay", message.TaskNoHandler), `任务 "pay" 的 3 个运行在等待：没有在线的 worker 能处理`},
		{"joined", f(message.WithRun, f(message.TickNotRun, "skipped")+": "+message.TickOverlapped, "r1"), "未执行（跳过）：之前的运行尚未结束（运行 r1）"},
		{"joined with a name", f(message.WaitingFor, f(message.NamedStep, "a")) + "; " + f(message.SignalNeverRead, "b"), `等待步骤 "a"；信号 "b" 从未被读取`},
		{"joined with a colon inside", f(message.NoTickNextAt, "03:00") + "; " + f(message.ClockMovesForward, "Europe/Berlin", "1h", "02:00"), "这不是计划的触发时刻：下一次在 03:00；Europe/Berlin 的时钟在 02:00 拨快 1h"},
		{"leading argument", f(message.SheddingAll, f(message.MemoryUsed, 90.0)), "内存已用 90%：本节点担任领导者期间只接受 Critical 级的新运行"},
		{"persisted error", f(message.RunFailedWith, message.TotalTimeout), "已失败：已超过总超时"},
		{"user error", f(message.RunFailedWith, "use $& {a}: timeout"), "已失败：use $& {a}: timeout"},
		{"user error with a semicolon", f(message.RunFailedWith, "declined; use another card"), "已失败：declined；use another card"},
		{"unknown", "something else, entirely", "something else, entirely"},
	} {
		script := f("import(%q).then(m => m.translate(%q))", address+"chinese.js", tc.english)
		got, err := chromedp.Run(p.ctx, chromedp.Evaluate[string](script, chromedp.EvalAwaitPromise))
		if err != nil || got != tc.want {
			t.Errorf("%s: translate(%q) = %q, %v; want %q", tc.name, tc.english, got, err, tc.want)
		}
	}
}
