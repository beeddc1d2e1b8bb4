using System.Text;
using System.Text.Json.Nodes;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Routing.Tests.Expressions.Entries;
using Weir.Support;

namespace Weir.Routing.Tests.Expressions.Fingerprints;

/// <summary>In the examples, <c>⟨one¦other⟩</c> is the part in which two entries differ.</summary>
public sealed class ErrorIdentityTests
{
    private const string Frame = "\n\tat shop.App.run(App.java:5)";
    private const string Traceback = "Traceback (most recent call last):\n";

    private static readonly string[] Words = ["cart", "order", "price", "stock", "mail", "invoice"];

    [Theory]
    [InlineData("TypeError: Cannot read properties of null (reading '⟨city¦name⟩')\n    at /app/a.js:4:7")]
    [InlineData("TypeError: ⟨a.map¦b.trim⟩ is not a function\n    at /app/a.js:4:7")]
    [InlineData("a.SqlException: ⟨duplicate key¦column \"a\" does not exist⟩" + Frame)]
    [InlineData("a.HttpError: ⟨401¦503⟩ Error for url" + Frame)]
    [InlineData(Traceback + "  File \"a.py\", line 1, in f\n    user[⟨a¦b⟩]\nKeyError: 'x'")]
    [InlineData("Error: failed\n    at /app/a.js:4:7\ncaused by: ⟨RangeError: too big¦TypeError: no tax⟩")]
    [InlineData("/app/a.js:4\n  throw e;\n  ^\n\nDeclined: ⟨card expired¦limit reached⟩\n    at /app/a.js:4:7")]
    [InlineData("ERROR column \"⟨total¦price⟩\" does not exist")]
    [InlineData("""{"msg":"failed","err":"charge: unexpected status ⟨401¦503⟩"}""")]
    [InlineData("ERROR charge failed status=⟨401¦503⟩")]
    [InlineData("[error] 7#7: connect() failed, client: ::1, upstream: \"http://127.0.0.1:⟨3000¦4000⟩/a\"")]
    public void Another_cause_in_the_same_place_is_another_kind_with_the_same_base(string entries)
    {
        var one = Identify(entries, 0);
        var other = Identify(entries, 1);

        Assert.Equal(one.Base, other.Base);
        Assert.NotEqual(one.Kind, other.Kind);
    }

    [Theory]
    [InlineData("a.BError: bad cart of ⟨ann¦bob⟩ with \"⟨a¦b⟩\" after ⟨404 ms¦2 s⟩" + Frame)]
    [InlineData("ERROR order ⟨404¦503⟩ has the code ⟨123456¦654321⟩")]
    [InlineData("Lookup for ⟨ann¦bob⟩ failed: TypeError: fetch failed\n    at f (/app/a.js:1:2)")]
    [InlineData("::1 - - [31/Jan/2026:08:00:00 +0000] \"⟨GET /cart¦POST /admin⟩ HTTP/1.1\" 502 1")]
    [InlineData("""{"Message":"No mail to ⟨ann¦bob⟩","State":{"{OriginalFormat}":"No mail to {User}"}}""")]
    [InlineData("⟨ERROR no disk¦{\"pod\":\"a\",\"_entry\":\"ERROR no disk\"}⟩")]
    public void Data_makes_no_new_kind(string entries) =>
        Assert.Equal(Identify(entries, 0).Kind, Identify(entries, 1).Kind);

    [Fact]
    public void A_Rails_message_of_several_lines_keeps_its_released_fingerprint() => Assert.Equal(
        9933636798613358332,
        Identify("NoMethodError (undefined method `a' for nil\n\n  b.a\n   ^^):\n\na.rb:3:in `show'").Base);

    [Fact]
    public void A_trace_has_one_kind_whole_in_lines_in_a_field_and_behind_a_prefix() => Fuzz.Run(300, random =>
    {
        var trace = CreateTrace(random);
        var entry = $"2026-01-31 08:00:00 ERROR request failed\n{trace}";
        var kind = Identify(trace).Kind;
        string[] prefixes =
        [
            "", "Jan  1 08:00:00 web app[7]: ", "2026-01-31T08:00:00.1+00:00 web app[7]: ",
            "<30>1 2026-01-31T08:00:00Z web app 7 - - ", "[3169cec9-eadb-4422-8ad1-068abeca8db5] ",
        ];

        Assert.Equal(kind, Identify(new JsonObject { ["msg"] = "failed", ["stack"] = trace }.ToJsonString()).Kind);
        foreach (var prefix in prefixes)
        {
            var text = prefix + entry.Replace("\n", $"\n{prefix}");
            if (prefix.StartsWith('J')) text = text.Replace("\t", "#011");
            Assert.Equal(kind, Identify(Assert.Single(EntryJoinerTests.Join(text))).Kind);
        }
    });

    [Theory]
    [InlineData(10, 10)]
    [InlineData(11, 1)]
    [InlineData(1000, 1)]
    public void More_than_ten_names_are_data_and_hide_no_other_wording(int names, int rows)
    {
        var data = new DataWords();
        var wordings = Enumerable.Range(0, names).Select(i => string.Concat($"{i}".Select(one => (char)(one + 56))))
            .Select(name => $"ann{name} is locked").Append("disk was full")
            .Select(text => Identify($"a.BError: {text}{Frame}").Wording).ToList();

        wordings.ForEach(wording => data.Add(0, wording));

        Assert.Equal(rows + 1, wordings.Select(wording => data.Find(0, wording).Fingerprint).Distinct().Count());
        Assert.True(Wording.TryParse(data.Find(0, wordings[0]).Format(), null, out var parsed));
        Assert.Equal(data.Find(0, wordings[0]).Fingerprint, parsed.Fingerprint);
    }

    [Theory]
    [InlineData("Product not found: §", 1, 6)]
    [InlineData("Product not found: §", 2, 3)]
    [InlineData("Product not found: §", 5, 5)]
    [InlineData("Unknown product §", 2, 20)]
    [InlineData("cannot read /srv/§.pdf: denied", 1, 5)]
    [InlineData("/srv/§.pdf (No such file)", 1, 5)]
    public void Free_text_is_one_row_that_its_id_finds_and_hides_no_other_wording(string text, int least, int most)
    {
        var entries = CreateFreeTexts(text, least, most);
        var rows = Group([.. entries, "/srv/a b.pdf (Permission denied)", "Product is sold out"]);

        Assert.Equal(3, rows.Distinct().Count());
        var id = ErrorKindId.Of("shop", rows[0]);
        Assert.All(entries.Select(entry => Identify($"a.BError: {entry}{Frame}")),
            identity => Assert.True(identity.HasId("shop", id) || identity.HasMaskedId("shop", id)));
    }

    [Theory]
    [InlineData("§")]
    [InlineData("ERROR: cannot §")]
    public void Messages_without_a_shared_beginning_stay_apart(string text) =>
        Assert.Equal(60, Group(CreateFreeTexts(text, 4, 8)[..60]).Distinct().Count());

    [Theory]
    [InlineData("Failed to §", 40, 40)]
    [InlineData("Failed to §", 41, 1)]
    [InlineData("cannot read /srv/§.pdf: denied", 10, 10)]
    [InlineData("cannot read /srv/§.pdf: denied", 11, 1)]
    [InlineData("cannot read /srv/§/notes: denied", 11, 1)]
    [InlineData("request to /cart §", 40, 40)]
    public void Free_text_needs_more_than_40_kinds_and_a_path_more_than_ten(string text, int kinds, int rows) =>
        Assert.Equal(rows, Group(CreateFreeTexts(text, 4, 8)[..kinds]).Distinct().Count());

    [Theory]
    [InlineData("cannot read /srv/§.pdf: denied", "cannot read /srv/my notes.pdf: encrypted")]
    [InlineData("Failed to §", "Failed to save order: no space left on device")]
    [InlineData("Failed to §", "Failed to a b c d e f g h i j k l m: Too many open files")]
    [InlineData("Failed to §: permission denied", "Failed to save order: connection refused")]
    [InlineData("upload failed: '§'", "upload failed: 'Disk quota exceeded'")]
    public void Data_hides_neither_a_text_of_the_system_nor_the_words_after_a_path(string text, string other) =>
        Assert.Equal(2, Group([.. CreateFreeTexts(text, 1, 5), other]).Distinct().Count());

    [Fact]
    public void One_error_with_many_names_makes_no_free_text_of_a_dozen_others()
    {
        var rows = Group([.. CreateFreeTexts("Failed to §", 2, 2), .. CreateFreeTexts("Failed to §", 4, 8)[..12]]);

        Assert.Equal(13, rows.Distinct().Count());
    }

    [Fact]
    public void Ten_names_after_a_shared_beginning_hide_no_other_wording()
    {
        var names = CreateFreeTexts("login failed: § is locked", 1, 1).Distinct().Take(10);

        Assert.Equal(11, Group([.. names, "login failed: the directory is not reachable"]).Distinct().Count());
    }

    [Fact]
    public void An_example_has_the_frames_of_the_application_and_its_exception()
    {
        var library = string.Concat(Enumerable.Repeat("  File \"/site-packages/a.py\", line 1, in a\n    a()\n", 9));
        const string own = "  File \"/app/shop.py\", line 1, in pay\n    card()\n";
        var entry = Encoding.UTF8.GetBytes($"{Traceback}{library}{own}{library}KeyError: 1");

        Assert.Equal($"KeyError: 1 at pay in shop.py\n{Traceback}{own}KeyError: 1", KindExample.Create(entry, []));
    }

    private static List<string> CreateFreeTexts(string template, int wordsMin, int wordsMax)
    {
        var random = new Random(1);
        string CreateText() => string.Join(' ', Enumerable.Range(0, random.Next(wordsMin, wordsMax + 1))
            .Select(_ => string.Concat(random.GetItems(Words, 2))));
        return [.. Enumerable.Range(0, 200).Select(_ => template.Replace("§", CreateText()))];
    }

    /// <returns>The row of each message, after one node has reported them to another.</returns>
    private static List<ulong> Group(List<string> messages)
    {
        var sender = new DataWords();
        var receiver = new DataWords();
        var received = new List<Wording>();
        foreach (var message in messages)
        {
            var sent = sender.Add(0, Identify($"a.BError: {message}{Frame}").Wording);
            Assert.True(Wording.TryParse(sent.Format(), sent.FormatMarks(), out var wording));
            receiver.Add(0, wording);
            received.Add(wording);
        }

        return received.ConvertAll(wording => receiver.Find(0, wording).Fingerprint);
    }

    private static string CreateTrace(Random random)
    {
        string Word() => Words[random.Next(Words.Length)];
        string Frames(Func<string> create) =>
            string.Concat(Enumerable.Range(0, random.Next(1, 6)).Select(_ => $"\n{create()}"));
        var message = $"no {Word()} in {Word()} {random.Next()}";
        var more = random.Next(2) == 0 ? "" : $"\n{Word()} is missing\n  or empty";
        string Java() => $"shop.PayException: {message}{more}" + Frames(() => $"\tat shop.A.{Word()}(A.java:1)");
        string Python() => Traceback.TrimEnd()
            + Frames(() => $"  File \"/app/a.py\", line 1, in {Word()}\n    {Word()}()")
            + $"\nValueError: {message}{more}";
        return random.Next(5) switch
        {
            0 => $"{Java()}\nCaused by: {Java()}\n\t... 3 more",
            1 => $"{Python()}\n\nDuring handling of the above exception, another exception occurred:\n\n{Python()}",
            2 => $"TypeError: {message}{more}" + Frames(() => $"    at {Word()} (/app/a.js:1:2)"),
            3 => $"Shop.PayException: {message}{more}" + Frames(() => $"   at Shop.A.{Word()}() in /a.cs:line 4"),
            _ => $"a.rb:5:in 'pay': {message} (RuntimeError){more}" + Frames(() => $"\tfrom a.rb:9:in '{Word()}'"),
        };
    }

    private static ErrorIdentity Identify(string entries, int choice = 0)
    {
        var parts = entries.Split('⟨', '⟩').Select((part, i) => i % 2 == 0 ? part : part.Split('¦')[choice]);
        return ErrorFingerprint.Identify(Encoding.UTF8.GetBytes(string.Concat(parts)), []);
    }
}
