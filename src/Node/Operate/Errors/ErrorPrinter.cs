using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Weir.Node.Operate.Patterns;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Errors;

/// <summary>Prints kinds of errors. Notes go to stderr, so stdout can be piped.</summary>
internal sealed class ErrorPrinter(Screen screen, TextWriter errors, bool isJson, ServiceNames names)
{
    /// <summary>The minimum length of a filter that is treated as a truncated id. Fewer hexadecimal digits are more
    /// likely a number or a word.</summary>
    private const int CutIdLengthMin = 6;

    /// <summary>The width of a terminal row without its service column.</summary>
    private const int OtherColumnsWidth = 71;

    /// <param name="id">The id of the kind to print in detail, or null to print the list.</param>
    /// <param name="filter">The user's filter, or <c>{}</c> if there is none.</param>
    /// <returns>The exit code.</returns>
    public int Print(ErrorsAnswer answer, string? id, string filter)
    {
        if (answer.Errors.Count == 0) (screen with { Output = errors }).WriteWrapped(ExplainNothing(id, filter));
        else if (isJson) PrintJson(answer);
        else if (id is null) PrintList(answer);
        else PrintDetails(answer);

        if (answer.Kinds > answer.Errors.Count)
            errors.WriteLine($"These are {answer.Errors.Count} of {answer.Kinds} kinds: --limit shows more.");
        var exitCode = answer.Errors.Count > 0 ? ExitCodes.Done : ExitCodes.Failed;
        return PatternPrinter.PrintNotes(screen, errors, answer.Basis, exitCode);
    }

    /// <summary>Explains an empty result, so that a mistyped filter is not mistaken for an absence of errors.</summary>
    private string ExplainNothing(string? id, string filter)
    {
        if (id is not null)
            return $"weir: no stored error has the id {id}: {screen.Suggest("weir errors")} lists the ids";
        if (filter == "{}") return "No errors were found.";
        var isCutId = filter.Length >= CutIdLengthMin && filter.All(char.IsAsciiHexDigit);
        return $"No errors match the filter {filter}. {(isCutId ? "An id has 12 lower-case digits. " : "")}"
            + $"Without a filter, {screen.Suggest("weir errors")} lists all of them with their services.";
    }

    private void PrintJson(ErrorsAnswer answer)
    {
        foreach (var kind in answer.Errors)
        {
            var buffer = new ArrayBufferWriter<byte>();
            using (var json = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = JsonText.Encoder }))
                JsonText.Write(json, kind);
            screen.Output.WriteLine(Encoding.UTF8.GetString(buffer.WrittenSpan));
        }
    }

    /// <summary>Prints the table of error kinds. On a terminal, each title is below its row. In a pipe, it is the last
    /// column, so that grep keeps the id.</summary>
    private void PrintList(ErrorsAnswer answer)
    {
        var isTerminal = screen.Width is not null;
        var width = answer.Errors.Max(kind => Math.Max("SERVICE".Length, NameService(kind).Length));
        var trendWidth = !isTerminal && answer.Errors.Any(kind => kind.Silence is not null) ? 21 : 20;
        // A narrow terminal omits the FIRST column. `weir errors ID` still shows that time.
        var showsFirst = !(screen.Width < width + OtherColumnsWidth);
        string Row(string id, string service, string count, string trend, string first, string last, string title) =>
            $"{id,-12}  {service.PadRight(width)}  {count,7}  {trend.PadRight(trendWidth)}  "
            + (showsFirst ? $"{first,-11}  " : "") + $"{last,-11}" + (isTerminal ? "" : $"  {title}");
        screen.WriteLine(
            $"{Amount.Of(answer.Count, "error")} of {Amount.Of(answer.Kinds, "kind")} {DescribePeriod(answer)}");
        screen.WriteLine();
        var heading = Row(
            "ID", "SERVICE", "COUNT", "TREND", "FIRST (UTC)", showsFirst ? "LAST" : "LAST (UTC)", "TITLE");
        screen.Output.WriteLine(screen.Paint(heading.TrimEnd(), Tone.Heading));
        var shown = answer.Errors.Where(kind => !isTerminal || kind.Silence is null).ToList();
        foreach (var kind in shown)
        {
            var title = Readable.Line(kind.Deploy is null ? kind.Title : $"{kind.Title} ({kind.Deploy})");
            // Add the project or namespace to the title, because scripts rely on the service column being unchanged.
            if (names.NeedsScope(kind.Service, kind.Scope)) title += Readable.Line($" (in {kind.Scope})");
            var row = Row(
                Readable.Line(kind.Id), NameService(kind), Readable.Count(kind.Count), DescribeTrend(kind),
                Format(kind.FirstMs, "MM-dd HH:mm"), Format(kind.LastMs, "MM-dd HH:mm"), title);
            screen.Output.WriteLine(screen.Paint(row, kind.Change.Length > 0 ? Tone.Warning : Tone.Plain));
            if (isTerminal) screen.WriteWrapped(kind.Title, Tone.Heading, "  ");
            if (isTerminal && kind.Deploy is not null) screen.WriteWrapped(kind.Deploy, Tone.Warning, "  ");
            if (isTerminal && kind.WrittenMs is { } written)
                screen.WriteLine($"  written on {Format(written, "yyyy-MM-dd")}; the times above are when it was read");
            if (isTerminal && kind.File is not null)
                screen.Output.WriteLine(Readable.Line($"  last in {kind.File} on {kind.Host}"));
        }

        var folded = answer.Errors.Count - shown.Count;
        var list = screen.Suggest("weir errors").Line;
        if (folded > 0) screen.WriteLine($"and {Amount.Of(folded, "silenced kind")}: `{list} | cat` lists all.");
        if (isTerminal) errors.WriteLine($"To see the latest entry of a kind, run {screen.Suggest("weir errors ID")}.");
    }

    private void PrintDetails(ErrorsAnswer answer)
    {
        const string time = "yyyy-MM-dd'T'HH:mm:ss'Z'";
        void Field(string name, string value) => screen.Output.WriteLine(Readable.Line($"{name,-8} {value}".TrimEnd()));
        foreach (var (i, kind) in answer.Errors.Index())
        {
            if (i > 0) screen.WriteLine();
            screen.Output.WriteLine(screen.Paint(Readable.Line(kind.Title), Tone.Heading));
            screen.WriteLine();
            Field("Service", kind.Service);
            var project = kind.Entry?.Labels.GetValueOrDefault("project");
            var isNamespace = kind.Entry?.Labels.GetValueOrDefault("namespace") == kind.Scope;
            if (kind.Scope is not null) Field(isNamespace ? "Namespace" : "Project", kind.Scope);
            else if (project is not null) Field("Project", $"{project}, in the latest entry");
            if (kind.Tenant.Length > 0) Field("Tenant", kind.Tenant);
            var earlier = kind.PreviousCount > 0 ? $", and {Readable.Count(kind.PreviousCount)} earlier" : "";
            Field("Count", $"{Readable.Count(kind.Count)} {DescribePeriod(answer)}{earlier}");
            Field("Trend", DescribeTrend(kind));
            Field("First", Format(kind.FirstMs, time));
            if (kind.Deploy is not null) Field("Deploy", kind.Deploy);
            Field("Last", Format(kind.LastMs, time));
            if (kind.WrittenMs is { } written) Field("Written", $"{Format(written, time)}, by the time in the line");
            Field("Hosts", DescribeHosts(kind));
            if (kind.File is not null) Field("File", kind.File);
            if (kind.Silence is not null) Field("Silence", kind.Silence);
            List<string> terms = [$"{ErrorKindId.Field}={kind.Id}"];
            var sharesId = answer.Errors.Any(other => other.Service != kind.Service);
            var needsTerm = sharesId || names.NeedsScope(kind.Service, kind.Scope);
            if (needsTerm && kind.ScopeFilter?.Length > 0) terms.Add(kind.ScopeFilter);
            Field("Entries", screen.Suggest("weir logs", terms.Append("--entries")).Line);
            if (kind.Entry is not null) PrintEntry(kind.Entry);
        }
    }

    private void PrintEntry(LineAnswer entry)
    {
        screen.WriteLine();
        using var plain = PlainText.StripColours(Encoding.UTF8.GetBytes(entry.Line));
        // A stack trace in a field of a structured line is unreadable until it is unescaped.
        using var unescaped = PlainText.Unescape(plain.Bytes);
        var hasTrace = LineShape.Read(plain.Bytes).IsRecord && unescaped.Bytes.Contains((byte)'\n');
        var text = Encoding.UTF8.GetString(hasTrace ? unescaped.Bytes : plain.Bytes);
        PrintLines(entry.CutBytes > 0 ? $"{text} [{entry.CutBytes} more bytes]" : text);
        foreach (var (name, value) in entry.Fields ?? new Dictionary<string, string>()) PrintLines($"{name}: {value}");
    }

    private void PrintLines(string text)
    {
        foreach (var line in text.Replace("\t", "    ", StringComparison.Ordinal).TrimEnd('\n').Split('\n'))
            screen.Output.WriteLine(Readable.Line(line.TrimEnd('\r')));
    }

    private static string DescribeHosts(ErrorAnswer kind)
    {
        var hosts = kind.Hosts ?? [];
        var others = kind.Count + kind.PreviousCount - hosts.Sum(host => host.Count);
        return string.Join(", ", hosts.Select(host => $"{host.Name} ({Readable.Count(host.Count)})"))
            + (others > 0 ? $", others ({Readable.Count(others)})" : "");
    }

    private static string DescribePeriod(ErrorsAnswer answer) =>
        $"in {(answer.Basis.Source == "live" ? "a live sample of " : "")}"
        + Amount.Time(TimeSpan.FromSeconds(answer.Basis.Seconds));

    private static string DescribeTrend(ErrorAnswer kind) =>
        Readable.Line($"{PatternPrinter.DrawTrend(kind.Trend)} {GetMark(kind)}");

    private static string GetMark(ErrorAnswer kind)
    {
        if (kind.Silence is not null) return "silenced";
        return kind.WrittenMs is null ? kind.Change : "old";
    }

    private string NameService(ErrorAnswer kind)
    {
        var service = screen.Width is null ? kind.Service : names.Format(kind.Service, kind.Scope);
        if (kind.Tenant.Length == 0) return Readable.Line(service);
        // Use TENANT/NAME only in a pipe. On a terminal, users would mistake it for a value for service=.
        return Readable.Line(screen.Width is null ? $"{kind.Tenant}/{service}" : $"{service} ({kind.Tenant})");
    }

    private static string Format(long milliseconds, string layout) =>
        DateTimeOffset.FromUnixTimeMilliseconds(milliseconds).ToString(layout, CultureInfo.InvariantCulture);
}
