using System.Text;
using Weir.Node.Collect.Sources.Journal;
using Weir.Node.Collect.Sources.Journal.Native;
using Weir.Protocol.Batches;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Journal;

/// <summary>Real journal files that come and go while libsystemd is in the middle of one.</summary>
[Needs(Need.JournalRemote)]
public sealed class LaggingReaderTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-lagging-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(false, "1 2 3 4 5 6 7 8")]
    [InlineData(true, "1 2 6 7 8")]
    public async Task A_new_file_is_found_and_a_removed_one_is_closed_and_told(bool isRemoved, string expected)
    {
        var options = new JournalSourceOptions { Path = Directory.CreateDirectory($"{_folder}/files").FullName };
        var (older, newer) = (await StoreAsync(1, 5), await StoreAsync(6, 3));
        File.Move(older, $"{options.Path}/a.journal");
        using var journal = SystemdJournal.Open(options, TimeProvider.System);
        using var lines = new JournalLines(journal, "");
        var labels = new JournalLabels(options, "t", new LabelSets());
        var read = new List<string>();
        journal.SeekTime(0);
        Fill();

        File.Move(newer, $"{options.Path}/b.journal");
        if (isRemoved) File.Delete($"{options.Path}/a.journal");
        do lines.Refresh();
        while (!Fill());

        Assert.Equal(expected, string.Join(' ', read));
        Assert.Equal(isRemoved, lines.TakeGap() is not null);

        bool Fill()
        {
            using var batch = new LogBatch();
            var isEnd = lines.Fill(batch, labels, asJson: false);
            foreach (var entry in batch.Entries) read.Add(Encoding.UTF8.GetString(batch.Line(entry)[..1]));
            return isEnd;
        }
    }

    /// <summary>A batch is full with two of these entries.</summary>
    private async Task<string> StoreAsync(int first, int count)
    {
        var (export, journal) = ($"{_folder}/{first}.export", $"{_folder}/{first}.journal");
        await File.WriteAllTextAsync(export, string.Concat(Enumerable.Range(first, count).Select(number =>
            JournalExport.Entry(number, TimeSpan.FromMinutes(60 - number), $"MESSAGE={number}".PadRight(200_000)))));
        await JournalExport.StoreAsync(export, journal);
        return journal;
    }
}
