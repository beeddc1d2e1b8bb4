using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Tests.Delivery.Pushing.Pushes;

namespace Weir.Routing.Tests.Delivery.Pushing.Backends;

/// <summary>A line begins with its stream's letter.</summary>
public sealed class FragmentSectionTests
{
    private readonly ManualTime _time = new();
    private readonly LabelSets _labels = new();
    private readonly OpenFragment _open = new();
    private readonly List<string> _written = [];

    [Fact]
    public void Busy_streams_have_sections_with_the_largest_last_until_they_are_quiet()
    {
        Append(new string('a', 200) + new string('b', 100) + "cd");
        Append("abc");
        Assert.Equal([3, 101, 201], Seal().Sections.Select(section => section.Facts.Entries));

        Append("aab");
        Assert.Equal(2, Seal().Sections.Length);

        Append("aab");
        Assert.Empty(Seal().Sections);
    }

    [Fact]
    public void Fast_streams_get_their_requests_without_decoding_also_from_the_spool()
    {
        Append(new string('a', 200) + new string('b', 100) + new string('c', 100) + "de");
        var built = Seal();
        var spilled = new SpilledStreams();
        spilled.Add(built);
        var body = built.Body.ToArray();
        body.AsSpan(5).Fill(0xFF); // no decoder accepts this
        var read = new Fragment(built.Key, [], built.Facts, body);
        spilled.Recall(read);

        var requests = Compose([read], fast: "ab");

        Assert.Equal([102, 100, 200], requests.Select(request => request.Fragments.Sum(part => part.Facts.Entries)));
    }

    [Fact]
    public void Any_mix_of_streams_keeps_its_lines_their_order_and_their_origins()
    {
        for (var seed = 0; seed < 40; seed++)
        {
            var random = new Random(seed);
            var streams = "abcdefghijklmnopqrst"[..random.Next(1, random.Next(2) == 0 ? 4 : 21)];
            List<Fragment> push = [];
            _written.Clear();
            for (var batches = random.Next(1, 6); batches > 0; batches--)
            {
                Append(random.GetString(streams, random.Next(1, random.Next(3) == 0 ? 20 : 2000)));
                if (batches == 1 || random.Next(4) == 0) push.Add(Seal());
            }

            var parts = Compose(push, random.GetString(streams, random.Next(4)))
                .SelectMany(request => request.Fragments).ToArray();

            var sent = PushRig.ReadLines(parts);
            var stored = push.ToDictionary(fragment => fragment, fragment => PushRig.ReadLines(fragment));
            var origins = parts.SelectMany(ComposedFragment.ListOrigins)
                .SelectMany(origin => stored[origin.Fragment].Skip(origin.First).Take(origin.Entries));
            Assert.True(_written.OrderBy(line => line[0]).SequenceEqual(sent.OrderBy(line => line[0])), $"seed {seed}");
            Assert.True(origins.SequenceEqual(sent), $"seed {seed}");
            Assert.All(parts.Concat(push), part =>
                Assert.Equal(PushBody.FactsOf(Snappier.Snappy.DecompressToArray(part.Body.Span)), part.Facts));
        }
    }

    private void Append(string streams)
    {
        using var batch = new LogBatch();
        var hidden = new Label("__path__", $"{_written.Count}");
        foreach (var stream in streams)
        {
            _written.Add($"{stream}{_written.Count}".PadRight(200, '.'));
            batch.Add(UnixNanoseconds.Of(_time.GetUtcNow()) + _written.Count,
                _labels.Of([hidden, new Label("app", $"{stream}")]), Encoding.UTF8.GetBytes(_written[^1]), 0);
        }

        var groups = new StreamGroups();
        groups.Begin(batch);
        for (var i = 0; i < batch.Count; i++) groups.TryAdd(i, batch[i], int.MaxValue, int.MaxValue);
        _open.Append(groups, batch, PushRig.Encoders);
    }

    private Fragment Seal() =>
        _open.Seal(new FragmentKey(DeliveryFixture.Id, "", 0), "", [], PushRig.Encoders).Fragment;

    private List<ComposedRequest> Compose(List<Fragment> push, string fast)
    {
        var knowledge = new EndpointKnowledge(_time);
        var known = "abcde".Select(stream => new PushedStream(Hash(stream)));
        knowledge.NoteAnswered(new ComposedRequest([], [.. known]), isAccepted: true);
        knowledge.NoteRateLimit(fast.Select(Hash), rate: 1_000_000);
        var endpoint = new PushRig().Endpoint with { BatchBytes = 1024 * 1024 };
        var rules = new CompositionRules(endpoint, knowledge, _time.GetUtcNow(), NeedsProof: true, MayWait: true);
        return RequestComposer.Compose(push, rules, PushRig.Encoders);

        int Hash(char stream) => StreamElement.Hash(_labels.Of([new Label("app", $"{stream}")]).Stream);
    }
}
