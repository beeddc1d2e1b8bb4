using System.Globalization;
using System.Text;

namespace Weir.Bench.Throughput;

/// <summary>One thing to measure: what the file holds and the pipeline that it takes.</summary>
/// <param name="Process">The stages of <c>loki.process</c>; "" for none.</param>
internal sealed record Case(string Name, Func<LogLines, long, string> Line, string Process)
{
    private const string Timestamp = "\tstage.timestamp {\n\t\tsource = \"ts\"\n\t\tformat = \"RFC3339Nano\"\n\t}\n";

    private const string Labels = "\tstage.json {\n\t\texpressions = { level = \"\", app = \"\" }\n\t}\n"
        + "\tstage.labels {\n\t\tvalues = { level = \"\", app = \"\" }\n\t}\n";

    private const string Pipeline = "\tstage.json {\n\t\texpressions = { ts = \"\", level = \"\", app = \"\" }\n\t}\n"
        + Timestamp + "\tstage.labels {\n\t\tvalues = { level = \"\", app = \"\" }\n\t}\n";

    /// <summary>Four levels and six paths make 24 streams. The id stands for a trace id.</summary>
    private const string Metadata = $$"""
        stage.json { expressions = { ts = "", level = "", path = "", trace_id = "id" } }
        {{Timestamp}}
        stage.labels { values = { level = "", path = "" } }
        stage.structured_metadata { values = { trace_id = "" } }
        """;

    private const string Detect = "\tstage.detect { }\n";

    private const string Thread = @"[^\]]+";

    private const string JavaLine =
        @"^(?P<ts>\S+ \S+)\s+(?P<level>\w+)\s+\[(?P<thread>THREAD)\]\s+(?P<logger>\S+)\s+- (?P<message>(?s:.*))$";

    private const string JavaParsing = $$$"""
        stage.multiline {
            firstline     = `^\d{4}-\d{2}-\d{2} \d{2}:\d{2}:\d{2}`
            max_wait_time = "1s"
        }
        stage.regex { expression = `{{{JavaLine}}}` }
        """;

    private const string Java = $$$"""
        {{{JavaParsing}}}
        stage.template {
            source   = "level"
            template = "{{ ToLower .Value }}"
        }
        stage.labels { values = { level = "" } }
        stage.replace {
            expression = `(?i)(?:password|token|secret)=(\S+)`
            replace    = "****"
        }
        """;

    /// <summary>Whether the pipeline joins the line with this number to the one before it.</summary>
    public Func<long, bool> IsJoined { get; init; } = _ => false;

    public static IReadOnlyList<Case> All { get; } =
    [
        new("raw", (lines, number) => lines.Next(number), ""),
        new("pipeline", (lines, number) => lines.Next(number), Pipeline),
        new("metadata", (lines, number) => lines.Next(number), Metadata),
        new("late", (lines, number) => lines.Next(number, lines.GetTime(number).AddDays(-1)), Pipeline),
        new("five", (lines, number) => lines.Next(number),
            "\tstage.json {\n\t\texpressions = { ts = \"\", level = \"\", app = \"\", id = \"\" }\n\t}\n"
            + "\tstage.labels {\n\t\tvalues = { level = \"\", app = \"\" }\n\t}\n" + Timestamp
            + "\tstage.drop {\n\t\tsource = \"level\"\n\t\tvalue = \"trace\"\n\t}\n"
            + "\tstage.structured_metadata {\n\t\tvalues = { id = \"\" }\n\t}\n"),
        // A label that nobody should have: each line is a stream of its own.
        new("streams", (lines, number) => lines.Next(number),
            "\tstage.json {\n\t\texpressions = { id = \"\" }\n\t}\n"
            + "\tstage.labels {\n\t\tvalues = { id = \"\" }\n\t}\n"),
        new("docker", DockerLine, "\tstage.docker { }\n" + Labels),
        new("cri", (lines, number) => $"{TimeOf(lines, number)} stdout F {lines.Next(number)}",
            "\tstage.cri { }\n" + Labels),
        new("detect", (lines, number) => lines.Next(number), Detect),
        CreateJava("java", Java, Thread),
        CreateJava("java-regex", JavaParsing, Thread),
        CreateJava("java-detect", Detect, Thread),
        new("java-raw", (lines, number) => lines.NextJava(number), ""),
        // The next character does not decide where this group ends, so the pattern needs backtracking.
        CreateJava("java-lazy", Java, ".*?"),
    ];

    /// <summary>The entries that so many lines become.</summary>
    public long CountEntries(long lines)
    {
        var entries = 0L;
        for (var number = 0L; number < lines; number++)
            if (!IsJoined(number)) entries++;
        return entries;
    }

    public string Configuration(string file, Uri sink) => Source(file) + Destination(sink);

    /// <summary>Reads the file, and has its lines go through the stages.</summary>
    public string Source(string file) =>
        $$"""
        loki.source.file "bench" {
        	targets    = [{ __path__ = "{{file}}", job = "bench" }]
        	forward_to = [{{(Process.Length > 0 ? "loki.process.bench" : "loki.write.bench")}}.receiver]
        }


        """ + (Process.Length == 0 ? "" :
        $"loki.process \"bench\" {{\n{Process}\n\tforward_to = [loki.write.bench.receiver]\n}}\n\n");

    /// <param name="sink">Null where writers know it.</param>
    public static string Destination(Uri? sink) => sink is null ? "loki.write \"bench\" { }\n"
        : $"loki.write \"bench\" {{\n\tendpoint {{\n\t\turl = \"{sink}\"\n\t}}\n}}\n";

    private static Case CreateJava(string name, string stages, string thread) =>
        new(name, (lines, number) => lines.NextJava(number), stages.Replace("THREAD", thread, StringComparison.Ordinal))
        {
            IsJoined = LogLines.IsStackTrace,
        };

    private static string DockerLine(LogLines lines, long number)
    {
        var escaped = new StringBuilder(lines.Next(number)).Replace("\"", "\\\"");
        return $$"""{"log":"{{escaped}}\n","stream":"stdout","time":"{{TimeOf(lines, number)}}"}""";
    }

    private static string TimeOf(LogLines lines, long number) =>
        lines.GetTime(number).ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture);
}
