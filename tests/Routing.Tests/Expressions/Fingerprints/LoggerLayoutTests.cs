using System.Text;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Routing.Tests.Expressions.Entries;
using Weir.Support;

namespace Weir.Routing.Tests.Expressions.Fingerprints;

/// <summary>Loggers that print an exception in their own way. <c>§</c> stands for its message.</summary>
public sealed class LoggerLayoutTests
{
    private const string Failed = "2026-01-31 08:00:00 ERROR failed";
    private const string Ruby = "E, [2026-01-31T08:00:00.1 #7] ERROR -- : ";
    private const string Heading = "Traceback (most recent call last)";
    private const string Frame = "    at pay (/app/a.js:3:1)";

    private static readonly Dictionary<string, string> Layouts = new()
    {
        ["loguru"] = $"{Failed}\n{Heading}:\n\n> File \"a.py\", line 3, in pay\n    f(n)\n    │ └ 1\n\nDeclined: §",
        ["rich"] = $"{Failed}\n╭─ {Heading} ─╮\n│ /a.py:3 in pay │\n│ ❱ 3 except Exception: f() │\n╰─╯\nDeclined: §",
        ["structlog"] = $"""level='error' exception='{Heading}:\n  File "a.py", line 3, in pay\nDeclined: §'""",
        ["twisted"] = $"08:00:00 [shop#critical] failed\n\t{Heading}:\n\t  File \"a.py\", line 3, in pay\n\ta.Late: §",
        ["ruby"] = $"{Ruby}§\n\nuser.city\n    ^^^^^ (NoMethodError)\na.rb:3:in `pay'",
        ["ruby cause"] = $"{Ruby}a.rb:3:in `pay': § (Declined)\n\tfrom a.rb:9:in `run'\na.rb:2:in `f': no (KeyError)",
        ["sinatra"] = "2026-01-31 08:00:00 - Shop::Declined - §:\n\ta.rb:3:in `pay'",
        ["consola"] = $" ERROR  §\n\n{Frame}",
        ["object"] = $"{Failed} {{\n  id: 7,\n  error: Declined: §\n  {Frame}\n}}",
        ["pino-pretty"] = $"{Failed}\n    err: {{\n      \"stack\":\n          Declined: §\n          {Frame}\n    }}",
        ["pretty"] = $"{{\n  level: 'error',\n  stack: 'Declined: §\\n' +\n    '{Frame}'\n}}",
        ["metadata"] = $$"""{"metadata":{"stack":"Error: §\n{{Frame}}"},"level":"error","message":"failed"}""",
        ["list"] = $$"""{"stack":["Error: §","{{Frame}}"],"level":"error","message":"failed"}""",
        ["nested"] = """{"level":"error","message":"failed","data":{"err":{"message":"§"}}}""",
        ["code"] = """{"level":"error","message":"failed","error":{"errno":-2,"code":"§"}}""",
    };

    public static TheoryData<string> Names => [.. Layouts.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void An_exception_is_one_error_whose_title_and_kind_have_its_message(string layout)
    {
        var entry = Create(layout, "card expired");

        Assert.Equal(2, EntryJoinerTests.Join($"{Encoding.UTF8.GetString(entry)}\nINFO served").Count);
        Assert.True(LineLevels.OfText(entry) >= LineLevel.Error);
        Assert.Contains("card expired", ErrorFingerprint.GetTitle(entry, []), StringComparison.Ordinal);
        Assert.NotEqual(GetKind(entry), GetKind(Create(layout, "limit reached")));
    }

    [Theory]
    [InlineData("loguru")]
    [InlineData("rich")]
    [InlineData("metadata")]
    [InlineData("nested")]
    public void The_former_kind_is_that_of_the_log_message_alone(string layout) => Assert.Equal(
        GetKind(Encoding.UTF8.GetBytes(Failed)), ErrorFingerprint.GetFormerKind(Create(layout, "card expired"), []));

    [Fact]
    public void The_former_kind_of_an_exception_without_frames_is_that_of_its_repetitions() => Assert.Equal(
        GetKind("db.LinkError: lost\ndb.LinkError: lost\ndb.LinkError: lost"u8.ToArray()),
        ErrorFingerprint.GetFormerKind("db.LinkError: lost"u8, []));

    [Fact]
    public void The_message_of_a_Python_dictionary_makes_the_kind_and_the_former_kind_stays()
    {
        var refund = "{'event': 'refund 1 failed', 'level': 'error', 'id': 1}"u8.ToArray();
        var invoice = "{'event': 'invoice missing', 'level': 'error', 'id': 1}"u8.ToArray();

        Assert.NotEqual(GetKind(refund), GetKind(invoice));
        Assert.Equal(GetKind(refund), GetKind("{'event': 'refund 2 failed', 'level': 'error', 'id': 2}"u8.ToArray()));
        Assert.Equal(ErrorFingerprint.GetFormerKind(refund, []), ErrorFingerprint.GetFormerKind(invoice, []));
    }

    [Fact]
    public void A_stack_without_a_message_gets_that_of_its_record() => Assert.StartsWith(
        "no column",
        ErrorFingerprint.GetTitle("""{"err":{"message":"no column","stack":"Error\n    at f (/a.js:1:2)"}}"""u8, []),
        StringComparison.Ordinal);

    [Fact]
    public void A_damaged_layout_gets_a_title() => Fuzz.Run(Fuzz.Seeds(5000, 300_000), random =>
    {
        var bytes = Create(Layouts.Keys.ElementAt(random.Next(Layouts.Count)), "late").ToList();
        for (var edits = random.Next(5); edits > 0 && bytes.Count > 0; edits--)
        {
            var at = random.Next(bytes.Count);
            if (random.Next(2) == 0) bytes.RemoveRange(at, random.Next(Math.Min(30, bytes.Count - at) + 1));
            else bytes.Insert(at, random.GetItems("\"'\\{}[]=:, \n"u8, 1)[0]);
        }

        ErrorFingerprint.GetFormerKind(bytes.ToArray(), []);

        Assert.NotEmpty(ErrorFingerprint.GetTitle(bytes.ToArray(), []));
    });

    private static byte[] Create(string layout, string message) =>
        Encoding.UTF8.GetBytes(Layouts[layout].Replace("§", message));

    private static ulong GetKind(byte[] entry) => ErrorFingerprint.Identify(entry, []).Kind;
}
