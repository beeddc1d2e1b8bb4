using Weir.Routing.Foundation.Memory;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Discovery;

namespace Weir.Routing.Tests.Pipeline.Discovery;

public sealed class TargetGroupsTests
{
    private static readonly (string, string) From = ("__meta_filepath", "/f");

    private static string Read(string text, bool isYaml)
    {
        var isRead = TargetGroups.TryRead(text, isYaml, From, out var targets, out var problem, out _);
        Assert.Equal(isRead, problem.Length == 0);
        return isRead ? string.Join(" | ", targets.Select(Text)) : problem;
    }

    private static string Text(IReadOnlyDictionary<string, string> target) => string.Join(
        ',', target.Where(label => label.Key != From.Item1).OrderBy(label => label.Key, StringComparer.Ordinal)
            .Select(label => $"{label.Key}={label.Value}"));

    [Fact]
    public void The_next_version_of_a_document_keeps_the_objects_of_its_unchanged_targets()
    {
        var cache = new TargetGroupCache();
        var before = ReadVersion("""[{"targets":["a:1"]},{"targets":["b:1"]}]""");
        Assert.False(TargetGroups.TryRead("""[{"targets":["b:1"]},{""", false, From, out _, out _, out _, cache));
        // A refused version does not replace the groups in the cache either.
        var many = string.Join(',', Enumerable.Range(0, 6000).Select(i => $$"""{"targets":["h{{i}}"]}"""));
        Assert.Throws<ComponentException>(
            () => TargetGroups.TryRead($"[{many}]", false, From, out _, out _, out _, cache, new HeapRoom(16 << 20)));

        var after = ReadVersion("""[{"targets":["b:1"],"labels":{"env":"dev"}},{"targets":["a:1"]}]""");

        Assert.Equal(["__address__=b:1,env=dev", "__address__=a:1"], after.Select(Text));
        Assert.Same(before[0], after[1]);

        IReadOnlyList<IReadOnlyDictionary<string, string>> ReadVersion(string text)
        {
            Assert.True(TargetGroups.TryRead(text, isYaml: false, From, out var targets, out _, out _, cache));
            return targets;
        }
    }

    [Theory]
    [InlineData(false, 1, 600_000, "bytes of a target list")]
    [InlineData(true, 1, 300_000, "bytes of a target list")]
    [InlineData(false, 6000, 1, "targets of a list")]
    [InlineData(true, 6000, 1, "targets of a list")]
    public void A_list_that_does_not_fit_is_refused_and_is_read_with_more_memory(
        bool isYaml, int count, int labelBytes, string limited)
    {
        var addresses = string.Join(',', Enumerable.Range(0, count).Select(i => $"\"h{i}\""));
        var text = $$$"""[{"targets": [{{{addresses}}}], "labels": {"a": "{{{new string('x', labelBytes)}}}"}}]""";
        var cache = new TargetGroupCache();

        var fault = Assert.Throws<ComponentException>(() => Count(heapBytes: 16 << 20)).Fault!;

        Assert.Equal(("component.memory_limit", limited), (fault.Code, fault.Subject));
        Assert.Equal(count, Count(heapBytes: 32 << 20));

        int Count(long heapBytes)
        {
            TargetGroups.TryRead(text, isYaml, From, out var targets, out _, out _, cache, new HeapRoom(heapBytes));
            return targets.Count;
        }
    }

    [Theory]
    [InlineData("[]", "")]
    [InlineData("[{\"targets\":[\"a:1\",\"b:2\"],\"labels\":{\"env\":\"dev\"}},{\"targets\":[\"c\"]}]",
        "__address__=a:1,env=dev | __address__=b:2,env=dev | __address__=c")]
    [InlineData("[{\"targets\":[\"a\"],\"labels\":{\"port\":80},\"source\":\"x\"}]", "__address__=a,port=80")]
    [InlineData("[{\"labels\":{\"a\":\"b\"}},null]", "")]
    [InlineData("{}", "the document: expected list, got object")]
    [InlineData("[1]", "a group: expected object, got number")]
    [InlineData("[{\"targets\":\"a\"}]", "\"targets\": expected list, got string")]
    [InlineData("[{\"targets\":[[]]}]", "a target: expected string, got array")]
    [InlineData("[{\"targets\":[\"a\"],\"labels\":[]}]", "\"labels\": expected object, got array")]
    [InlineData("[{\"targets\":[\"a\"],\"labels\":{\"x\":{}}}]", "label \"x\": expected string, got object")]
    [InlineData("[{", "the text is not valid JSON (line 1, byte 3)")]
    public void Groups_of_JSON_are_read(string text, string expected) => Assert.Equal(expected, Read(text, false));

    [Theory]
    [InlineData("", "")]
    [InlineData("- targets:\n  - 127.0.0.1:9999\n  - b\n  labels:\n    job: worker\n    on: true\n",
        "__address__=127.0.0.1:9999,job=worker,on=true | __address__=b,job=worker,on=true")]
    [InlineData("- targets: [a\n", "the text is not valid YAML: unexpected end of input")]
    public void Groups_of_YAML_are_read(string text, string expected) => Assert.Equal(expected, Read(text, true));

    [Fact]
    public void A_target_says_where_it_comes_from()
    {
        TargetGroups.TryRead("[{\"targets\":[\"a\"]}]", isYaml: false, From, out var targets, out _, out _);

        Assert.Equal("/f", Assert.Single(targets)["__meta_filepath"]);
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public void No_text_crashes_the_reader()
    {
        string[] pieces =
        [
            "[", "]", "{", "}", "\"targets\"", "\"labels\"", ":", ",", "\"a\"", "1", "null", "- targets: [a]\n",
            "  labels:\n", "    a: b\n", "&x ", "*x", "- ", "\n", "? ", "|", "é", "\u0000",
        ];
        Fuzz.Run(5_000, random =>
        {
            var text = Fuzz.Text(random, pieces, 20);
            Read(text, false);
            Read(text, true);
        });
    }
}
