using Microsoft.Extensions.Logging;
using Rum.Silo.Logging;

namespace Rum.Cluster.Tests.Logging;

public sealed class RepeatLimiterTests
{
    [Fact]
    public void Repeats_are_counted_until_an_interval_has_none()
    {
        var (text, time) = (new StringWriter(), new Intervals());
        ILogger log = new LineLoggerProvider(text, LogLevel.Information, json: false, time).CreateLogger("Orleans");
        var limiter = new RepeatLimiter(time);
        for (int i = 0; i < 500; i++)
            Log(1, $"call {i} failed");
        Log(2, "another error");
        Expect("call 0 failed", "another error");
        time.End();
        Expect("repeated 499 times, last: call 499 failed");
        time.End();
        Expect();
        Log(1, "call 500 failed");
        Log(1, "call 501 failed");
        limiter.Flush();
        Expect("call 500 failed", "repeated 1 time, last: call 501 failed");

        void Log(int id, string message) =>
            limiter.Log(log, "Orleans", LogLevel.Error, id, message, null, static (state, _) => state);

        void Expect(params string[] messages)
        {
            string[] lines = text.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);
            Assert.Equal(messages, lines, static (message, line) => line.EndsWith(message, StringComparison.Ordinal));
            text.GetStringBuilder().Clear();
        }
    }

    private sealed class Intervals : TimeProvider
    {
        private readonly List<Action> _ends = [];

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _ends.Add(() => callback(state));
            return base.CreateTimer(static _ => { }, null, dueTime, period);
        }

        public void End() => _ends.ForEach(static end => end());
    }
}
