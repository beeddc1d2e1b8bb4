using System.Text;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Fingerprints;

namespace Weir.Routing.Tests.Expressions.Entries;

public sealed class EntryJoinerTests
{
    public static TheoryData<int> Samples => [.. Enumerable.Range(0, Traces.All.Length)];

    [Theory]
    [InlineData("a[1]: ERROR no disk", "a[1]: retrying")]
    [InlineData("a[1]: ERROR no disk", "a[1]:      ann : TTY=pts/0 ; COMMAND=/bin/ls")]
    [InlineData("a[1]: settings:", "a[1]:   port 80")]
    [InlineData("a[1]: ERROR no disk", "a[2]: Traceback (most recent call last):")]
    [InlineData("a[1]: java.io.IOException: reset", "b[1]: \tat a.B.c(B.java:1)")]
    [InlineData("a[1]: \tat a.B.c(B.java:1)", "a[1]: served")]
    [InlineData("a[1]: db.ConnectionError: refused", "a[1]: db.ConnectionError: refused")]
    public void Ordinary_lines_of_syslog_and_those_of_other_processes_stay_apart(string one, string other) =>
        Assert.Equal(2, Join($"Jan 31 08:00:00 web {one}\nJan 31 08:00:00 web {other}").Count);

    [Theory]
    [InlineData("0123456789abcdef", 1)]
    [InlineData("fedcba9876543210", 2)]
    public void A_tagged_trace_continues_only_the_line_of_its_request(string id, int entries) => Assert.Equal(
        entries,
        Join("F, [2026-01-31T08:00:00.000001 #7] FATAL -- : [0123456789abcdef]   \n"
            + $"[{id}] Date::Error (invalid date):\n[{id}]   \n[{id}] app/a.rb:5:in `date'").Count);

    [Theory]
    [MemberData(nameof(Samples))]
    public void A_trace_is_one_entry_with_one_level_between_any_log_lines(int sample)
    {
        var (level, exception, text) = Traces.All[sample];
        var bytes = Encoding.UTF8.GetBytes(text);

        foreach (var line in Traces.Logged) Assert.Equal([line, text, line], Join($"{line}\n{text}\n{line}"));
        Assert.Equal([level], LevelsOf(text).Where(one => one != "unknown"));
        Assert.Equal(level, LineLevels.NameOf(LineLevels.OfText(bytes)));
        var found = StackSummary.FindException(bytes);
        Assert.Equal(exception, found[..Math.Min(found.Length, Math.Max(exception.Length, 1))]);
    }

    [Theory]
    [MemberData(nameof(Samples))]
    public void A_trace_stays_whole_without_its_empty_lines_and_with_colours_and_carriage_returns(int sample)
    {
        var lines = Traces.All[sample].Text.Split('\n', StringSplitOptions.RemoveEmptyEntries);

        Assert.Single(Join(string.Join('\n', lines.Select(line => $"\e[31m{line}\e[0m\r"))));
    }

    [Theory]
    [InlineData("started\nlistening on :80\n\nready")]
    [InlineData("Warning: slow\nError: no disk\nError: no file\nretrying")]
    [InlineData("2026-01-31 08:00:00 ERROR no disk\nplain text\nexample.com\n#5 DONE\n}")]
    [InlineData("2026-01-31 08:00:00 ERROR no disk\nexample.com: down\nREADME.TXT\n! rejected\n### Summary")]
    [InlineData("2026-01-31 08:00:00 ERROR no disk\nopened port:7 (0x07)\nLastError: null")]
    [InlineData("ERROR no disk\nshop.Store: opened")]
    [InlineData("2026-01-31 08:00:00 INFO served\nshop.Store: opened")]
    [InlineData("{\"level\":\"error\"}\n  indented")]
    [InlineData("level=error msg=failed\njava.io.IOException: reset")]
    [InlineData("2026-01-31 08:00:00 INFO 0 errors\nTraceback (most recent call last):")]
    [InlineData("2026-01-31 08:00:00 WARN slow\npanic: boom\nlistening")]
    [InlineData("2026-01-31 08:00:00 WARN slow\nException in thread \"main\" java.lang.Error")]
    [InlineData("db.ConnectionError: refused\ndb.ConnectionError: refused\nTimeoutError: late")]
    [InlineData("ERROR no plan\n╭───╮\n│ a │\n╰───╯\n> File \"a\"")]
    [InlineData("E, [2026-01-31T08:00:00.1 #7] ERROR -- : no disk\nopened a.txt")]
    public void Lines_without_evidence_stay_apart(string text) => Assert.Equal(text.Split('\n'), Join(text));

    [Theory]
    [InlineData("future: <Task finished name='Task-2' coro=<pay() done, defined at /a.py:3> exception=KeyError(7)>")]
    [InlineData("handle: <Handle pay()>")]
    public void The_task_that_asyncio_describes_does_not_part_a_message_from_its_traceback(string task) =>
        Assert.Single(Join($"ERROR:asyncio:Task exception was never retrieved\n{task}\n{Traces.Python}"));

    [Theory]
    [InlineData("2026-01-31 08:00:00 ERROR job failed: ")]
    [InlineData("The job ended with ")]
    public void A_traceback_at_the_end_of_a_message_keeps_its_exception(string message)
    {
        var text = message + "Traceback (most recent call last):\n  File \"a.py\", line 1, in f\nKeyError: 7";

        Assert.Equal([text, "INFO served"], Join($"{text}\nINFO served"));
        Assert.Equal(["error", "unknown", "unknown"], LevelsOf(text));
        Assert.Equal("KeyError: 7", StackSummary.FindException(Encoding.UTF8.GetBytes(text)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("Jan 31 08:00:00 web a[1]: ")]
    public void Each_indented_trace_is_an_error_of_its_own(string prefix)
    {
        string Trace(string type) => $"{prefix}  {type}: no cart\n{prefix}      at pay (/app/a.js:1:2)";
        string[] entries = [$"{prefix}listening", Trace("TypeError"), Trace("Error"), Trace("RangeError")];

        Assert.Equal(entries, Join(string.Join('\n', entries)));
        Assert.Equal(3, LevelsOf(string.Join('\n', entries)).Count(level => level == "error"));
    }

    [Theory]
    [InlineData("WARN retrying\n  TypeError: no cart\n      at pay (/app/a.js:1:2)")]
    [InlineData("AxiosError: 503\n    at settle (/a.js:1:2) {\n  LastError: 'reset',\n  isAxiosError: true\n}")]
    [InlineData("INFO counts\n  served: 3\n  TimeoutError: 2")]
    [InlineData("AggregateError: all\n    at a (/a.js:1:2)\n    TypeError: one\n        at b (/a.js:1:2)")]
    public void An_indented_exception_that_is_announced_or_listed_continues(string text) => Assert.Single(Join(text));

    [Theory]
    [InlineData(Traces.Java, "java.io.IOException: another")]
    [InlineData(Traces.Java, "served")]
    [InlineData(Traces.Python, "Traceback (most recent call last):")]
    [InlineData(Traces.Python, "Served: 3")]
    [InlineData(Traces.Go, "  indented")]
    public void A_finished_trace_takes_no_other_line(string trace, string next) =>
        Assert.Equal([trace, next], Join($"{trace}\n{next}"));

    [Theory]
    [InlineData(EntryJoiner.AnnouncementAgeMax, true)]
    [InlineData(EntryJoiner.AnnouncementAgeMax + 1, false)]
    public void A_warning_announces_no_crash_that_comes_much_later(long delay, bool continues)
    {
        var joiner = default(EntryJoiner);
        joiner.Add("WARNING:root:slow"u8, timestamp: 1);

        Assert.Equal(continues, joiner.Add("Traceback (most recent call last):"u8, 1 + delay));
    }

    [Theory]
    [InlineData("WARNING the queue is long", "warn error")]
    [InlineData("INFO 3 done, 0 failed", "info error")]
    [InlineData("WARNING the export failed", "warn")]
    [InlineData("ERROR no export", "error")]
    public void In_syslog_a_crash_continues_only_a_line_that_reports_a_failure(string line, string levels)
    {
        const string prefix = "Jan 31 08:00:00 web a[1]: ";
        var text = prefix + $"{line}\n{Traces.Python}".Replace("\n", $"\n{prefix}");

        Assert.Equal(levels.Split(' '), LevelsOf(text).Where(level => level != "unknown"));
    }

    [Theory]
    [InlineData("by the peer", 0, true)]
    [InlineData("by the peer", 1, false)]
    [InlineData("\tat a.B.c(B.java:1)", 1, true)]
    public void After_a_pause_an_exception_takes_frames_but_no_text(string line, long excess, bool continues)
    {
        var joiner = default(EntryJoiner);
        joiner.Add("java.io.IOException: reset"u8, timestamp: 1);

        Assert.Equal(continues, joiner.Add(Encoding.UTF8.GetBytes(line), 1 + EntryJoiner.AnnouncementAgeMax + excess));
    }

    [Theory]
    [InlineData("Unhandled Exception:\nSystem.IO.IOException: reset")]
    [InlineData("a.BeanException: no bean; nested exception is:\njava.io.IOException: reset")]
    [InlineData("a.BeanException: no bean\nCaused by: java.io.IOException: reset")]
    public void A_marker_links_two_exceptions(string text) => Assert.Single(Join(text));

    [Fact]
    public void An_entry_ends_at_its_limits_and_the_rest_starts_another()
    {
        var frames = string.Concat(Enumerable.Repeat("\n  File \"a.py\", line 1", EntryJoiner.LinesMax));
        var wide = "\n " + new string('x', EntryJoiner.BytesMax / 2 - 4);

        var deep = Join($"Traceback (most recent call last):{frames}\nshop.Deep: end");

        Assert.Equal([EntryJoiner.LinesMax, 2], deep.Select(entry => entry.Split('\n').Length));
        Assert.Equal([EntryJoiner.BytesMax, 2], Join($"head{wide}{wide}\n x").Select(entry => entry.Length));
    }

    [Fact]
    public void A_logged_line_begins_an_entry_and_a_frame_does_not()
    {
        Assert.All(Traces.Logged, line => Assert.True(EntryJoiner.BeginsEntry(Encoding.UTF8.GetBytes(line))));
        Assert.All(Traces.All.SelectMany(trace => trace.Text.Split('\n').Skip(1)),
            line => Assert.False(EntryJoiner.BeginsEntry(Encoding.UTF8.GetBytes(line))));
    }

    internal static List<string> Join(string text)
    {
        var joiner = default(EntryJoiner);
        var entries = new List<string>();
        foreach (var line in text.Split('\n'))
        {
            if (joiner.Add(Encoding.UTF8.GetBytes(line))) entries[^1] += "\n" + line;
            else entries.Add(line);
        }

        return entries;
    }

    private static List<string> LevelsOf(string text)
    {
        var levels = default(EntryLevels);
        var lines = text.Split('\n').Select(line => Encoding.UTF8.GetBytes(line));
        return [.. lines.Select(line => LineLevels.NameOf(levels.Next(null, [], line)))];
    }
}
