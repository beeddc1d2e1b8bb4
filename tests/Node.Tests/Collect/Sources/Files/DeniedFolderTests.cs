using System.Runtime.InteropServices;
using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Collect.Sources;
using Weir.Node.Collect.Sources.Files;
using Weir.Node.Collect.Sources.Journal;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class DeniedFolderTests : IDisposable
{
    private const int Nobody = 65534;
    private const UnixFileMode Open = (UnixFileMode)0b111_101_101;

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("weir-denied-");
    private readonly string _guarded;

    public DeniedFolderTests()
    {
        _guarded = _root.CreateSubdirectory("guarded/app").Parent!.FullName;
        File.SetUnixFileMode(_root.FullName, Open);
        File.SetUnixFileMode(_guarded, UnixFileMode.None);
    }

    public void Dispose()
    {
        File.SetUnixFileMode(_guarded, Open);
        _root.Delete(recursive: true);
    }

    [Theory]
    [InlineData("guarded/app/*.log", "none", "file.folder_unreadable")]
    [InlineData("guarded/app/a.log", "none", "file.folder_unreadable")]
    [InlineData("guarded/**/*.log", "none", "file.folder_unreadable")]
    [InlineData("*/app/*.log", "none", "file.folder_unreadable")] // it matches nothing else
    [InlineData("*/*.log", "none", "file.skipped")]
    [InlineData("**/*.log", "none", "file.skipped")]
    [InlineData("**/*.json", "none", "file.skipped")]
    [InlineData("guarded/app/*.log", "guarded/**", null)]
    [InlineData("absent/app/*.log", "none", null)]
    [Provokes("file.folder_unreadable")]
    public void A_denied_folder_is_a_problem_if_the_glob_needs_it(string glob, string excluded, string? code)
    {
        File.WriteAllText($"{_root.CreateSubdirectory("open")}/a.log", "");
        var target = FileSourceFixture.Target($"{_root}/{glob}", ("__path_exclude__", $"{_root}/{excluded}"));

        var matches = RunAsNobody(() => FileMatcher.Match([target], youngerThan: 0));

        Assert.Equal(code, matches.Faults.SingleOrDefault()?.Code);
        Assert.All(matches.Faults, fault => Assert.Equal(_guarded, fault.Subject));
        Assert.Equal(HealthState.Healthy, Health.Create(matches.Faults, "", default).State); // for /-/healthy
    }

    [Theory]
    [InlineData("guarded", true)]
    [InlineData("absent", false)]
    public void Positions_in_a_denied_folder_are_neither_absent_nor_damaged_nor_changed(string folder, bool isDenied)
    {
        var alloy = new AlloyStorage($"{_root}/{folder}");
        var file = alloy.FileOf("app");

        var positions = RunAsNobody(() => LegacyPositions.Read(file));

        Assert.Equal((isDenied, null), (positions.IsDenied, positions.Damage));
        Assert.Equal(isDenied, RunAsNobody(() => alloy.TryFind("app", out _)));
        Assert.Equal(!isDenied, RunAsNobody(() => SeenPositions.HasChanged(file, "an earlier digest")));
    }

    [Fact]
    public void A_denied_persistent_journal_is_reported_beside_a_readable_volatile_one()
    {
        var machine = new string('a', 32);
        var runtime = _root.CreateSubdirectory($"run/{machine}");
        File.WriteAllText($"{runtime}/system.journal", "");

        var access = RunAsNobody(() => JournalAccess.OfHost(_guarded, runtime.Parent!.FullName, machine));

        Assert.Equal("journal.denied", access.Fault?.Code);
    }

    private static T RunAsNobody<T>(Func<T> run)
    {
        run(); // loads the assemblies while they are readable

        // Root gives up its file permissions on this thread. For other users the call changes nothing.
        var user = SetFileSystemUser(Nobody);
        try
        {
            return run();
        }
        finally
        {
            _ = SetFileSystemUser(user);
        }
    }

    [DllImport("libc", EntryPoint = "setfsuid")]
    private static extern int SetFileSystemUser(int user);
}
