using Weir.Node.Collect.Sources.Journal;
using Weir.Node.Collect.Sources.Journal.Native;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Journal;

public sealed class JournalAccessTests : IDisposable
{
    private const string Host = "0123456789abcdef0123456789abcdef";
    private const string Other = "ffffffffffffffffffffffffffffffff";

    private readonly string _root = Directory.CreateTempSubdirectory("weir-journal-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("", true, false, $"run/{Host}")]
    [InlineData(Other, true, false, $"run/{Host}")]
    [InlineData(Host, true, false, $"run/{Host}", $"var/{Other}")]
    [InlineData("", true, true, $"run/{Host}", $"var/{Host}")]
    [InlineData("", false, true, $"var/{Host}")]
    [InlineData("", false, true, $"run/{Host}.namespace")]
    [Provokes("journal.machine_unknown")]
    public void Only_the_persistent_journal_needs_the_machine_id(
        string machine, bool canRead, bool hasProblem, params string[] folders)
    {
        foreach (var folder in folders)
            File.WriteAllText($"{Directory.CreateDirectory($"{_root}/{folder}").FullName}/system.journal", "");

        var access = JournalAccess.OfHost($"{_root}/var", $"{_root}/run", machine);

        Assert.Equal((canRead, hasProblem ? "journal.machine_unknown" : null), (access.CanRead, access.Fault?.Code));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("/var/log/journal", true)]
    [InlineData("/var/log/journal/", true)]
    [InlineData($"/run/log/journal/{Host}", true)]
    [InlineData("/var/log/journal.old", false)]
    [InlineData($"/var/log/journal-copy/{Host}", false)]
    public void A_folder_beside_the_journal_is_not_the_journal_of_the_host(string path, bool expected) =>
        Assert.Equal(expected, JournalAccess.IsOfHost(path));

    [Fact]
    [Provokes("journal.library_missing")]
    public void A_missing_library_is_reported() => Assert.Equal(
        "journal.library_missing", Assert.Throws<JournalException>(() => JournalLibrary.Load("absent.so")).Fault.Code);
}
