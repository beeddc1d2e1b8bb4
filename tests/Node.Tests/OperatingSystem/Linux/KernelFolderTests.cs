using System.Text;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Tests.OperatingSystem.Linux;

public sealed class KernelFolderTests : IDisposable
{
    private readonly string _path = Directory.CreateTempSubdirectory("weir-kernel-").FullName;

    public void Dispose() => Directory.Delete(_path, recursive: true);

    [Fact]
    public void A_file_is_read_whole_into_a_buffer_that_grows()
    {
        File.WriteAllText(Path.Combine(_path, "long"), new string('x', 5000) + "end");
        Assert.True(KernelFolder.TryOpen(_path, out var folder));
        var buffer = new byte[16];

        using (folder)
        {
            Assert.True(folder.TryRead("long"u8, ref buffer, out var content));
            Assert.Equal(5003, content.Length);
            Assert.True(content.EndsWith("end"u8));
            Assert.False(folder.TryRead("missing"u8, ref buffer, out _));
        }
    }

    [Fact]
    public void Names_come_without_those_that_begin_with_a_dot()
    {
        for (var i = 0; i < 300; i++) File.WriteAllText(Path.Combine(_path, $"{i}"), "");
        File.WriteAllText(Path.Combine(_path, ".hidden"), "");
        Assert.True(KernelFolder.TryOpen(_path, out var folder));

        var names = new HashSet<string>();
        using (folder)
            foreach (var name in folder.ReadNames(new byte[1024])) names.Add(Encoding.UTF8.GetString(name));

        Assert.Equal(Enumerable.Range(0, 300).Select(i => $"{i}").ToHashSet(), names);
    }

    [Fact]
    public void The_folder_of_a_process_that_has_ended_stays_empty()
    {
        using var sleeper = System.Diagnostics.Process.Start("sleep", "600");
        Assert.True(KernelFolder.TryOpen($"/proc/{sleeper.Id}", out var folder));
        sleeper.Kill();
        sleeper.WaitForExit();
        var buffer = new byte[16];

        using (folder) Assert.False(folder.TryRead("stat"u8, ref buffer, out _));
    }

    [Theory]
    [InlineData("12", true, 12)]
    [InlineData("-1", true, -1)]
    [InlineData("18446744073709551615", true, long.MaxValue)]
    [InlineData("max", false, 0)]
    [InlineData("12kB", false, 0)]
    [InlineData("", false, 0)]
    public void Numbers_are_whole_words(string word, bool isNumber, long expected)
    {
        Assert.Equal(isNumber, KernelFields.TryParse(Encoding.ASCII.GetBytes(word), out var number));
        Assert.Equal(expected, number);
    }

    [Fact]
    public void A_key_counts_only_at_the_begin_of_a_line()
    {
        var text = "total_file 1\nfile_mapped 2\nfile 3\n"u8;

        Assert.True(KernelFields.TryFind(text, "file "u8, out var number));
        Assert.Equal(3, number);
        Assert.False(KernelFields.TryFind(text, "mapped "u8, out _));
    }
}
