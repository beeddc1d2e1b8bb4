using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class FilePlaceTests
{
    private static readonly FilePlace Place = new(
        new FileIdentity(0x1ff, 22), 3, 4, new Fingerprint(1024, 0xab), new Fingerprint(64, 0xcd), 5, IsDone: true,
        new uint[] { 0x01020304, 0xdeadbeef });

    [Fact]
    public void A_place_is_written_as_it_is_documented()
    {
        Assert.Equal("3 1ff 22 3 4 1024 ab 64 cd 5 m04030201efbeadde done", Place.Format());
        Assert.True(FilePlace.TryParse(Place.Format(), out var read));
        Assert.Equal(Place.Format(), read.Format());
    }

    [Fact]
    public void A_place_of_the_version_before_is_read_and_has_no_marks()
    {
        Assert.True(FilePlace.TryParse("2 1ff 22 3 4 1024 ab 64 cd 5 done", out var read));

        Assert.Equal((Place with { Marks = default }).Format(), read.Format());
    }

    [Theory]
    [InlineData("3 1ff 22 3 4 1024 ab 64 cd 5 done")]
    [InlineData("3 1ff 22 3 4 1024 ab 64 cd 5 04030201 done")]
    [InlineData("3 1ff 22 3 4 1024 ab 64 cd 5 m0403020 done")]
    [InlineData("3 1ff 22 3 4 1024 ab 64 cd 5 m0403020x done")]
    [InlineData("4 1ff 22 3 4 1024 ab 64 cd 5 m done")]
    public void A_damaged_place_is_refused(string context) => Assert.False(FilePlace.TryParse(context, out _));

    [Fact]
    public void Random_changes_are_read_or_refused() => Fuzz.Run(2000, random =>
    {
        var text = Place.Format().ToCharArray();
        for (var i = random.Next(4); i >= 0; i--) text[random.Next(text.Length)] = "0 mxf9-"[random.Next(7)];
        if (FilePlace.TryParse(new string(text), out var place)) Assert.NotEmpty(place.Format());
    });
}
