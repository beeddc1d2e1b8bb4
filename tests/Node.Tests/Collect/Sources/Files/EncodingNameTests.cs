using Weir.Node.Collect.Sources.Files.Reading;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class EncodingNameTests
{
    [Theory]
    [InlineData(850, "850 cspc850multilingual")]
    [InlineData(852, "852 cspcp852")]
    [InlineData(855, "855 csibm855")]
    [InlineData(858, "csibm00858")]
    [InlineData(860, "860 csibm860")]
    [InlineData(862, "862 cspc862latinhebrew")]
    [InlineData(863, "863 csibm863")]
    [InlineData(865, "865 csibm865")]
    [InlineData(866, "866 csibm866")]
    [InlineData(874, "cswindows874")]
    [InlineData(936, "cp936 csgbk ms936 windows-936")]
    [InlineData(1047, "csibm1047 ibm-1047 ibm1047")]
    [InlineData(1140, "csibm01140")]
    [InlineData(1200, "csutf16 csutf16le")]
    [InlineData(1201, "csutf16be")]
    [InlineData(1250, "cswindows1250")]
    [InlineData(1251, "cswindows1251")]
    [InlineData(1252, "cswindows1252")]
    [InlineData(1253, "cswindows1253")]
    [InlineData(1254, "cswindows1254")]
    [InlineData(1255, "cswindows1255")]
    [InlineData(1256, "cswindows1256")]
    [InlineData(1257, "cswindows1257")]
    [InlineData(1258, "cswindows1258")]
    [InlineData(10000, "csmacintosh mac")]
    [InlineData(21866, "cskoi8u")]
    [InlineData(28596, "csiso88596e iso-8859-6-e iso_8859-6-e csiso88596i iso-8859-6-i iso_8859-6-i")]
    [InlineData(28598, "csiso88598e iso-8859-8-e iso_8859-8-e csiso88598i iso_8859-8-i")]
    [InlineData(28603, "csiso885913")]
    [InlineData(28605, "csiso885915 latin-9")]
    [InlineData(54936, "csgb18030")]
    [InlineData(65001, "csutf8")]
    public void Names_that_Promtail_knows_select_their_code_page(int codePage, string names)
    {
        foreach (var name in names.Split(' '))
        {
            var format = TextFormat.Find(name.ToUpperInvariant());

            Assert.NotNull(format);
            Assert.Equal(codePage, format.Encoding?.CodePage ?? 65001);
        }
    }

    [Theory]
    [InlineData("iso-8859-16")]
    [InlineData("latin6")]
    [InlineData("utf-7")]
    public void An_encoding_without_a_code_page_is_refused(string name) => Assert.Null(TextFormat.Find(name));
}
