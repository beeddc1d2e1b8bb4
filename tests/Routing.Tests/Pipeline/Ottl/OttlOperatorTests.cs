namespace Weir.Routing.Tests.Pipeline.Ottl;

public sealed class OttlOperatorTests
{
    [Theory]
    [InlineData("[1500 / 1000.0, 1.5 * 2, 1 - .25, 7 / -2, +1.]", "[1.5,3,0.75,-3,1]")]
    [InlineData("1.5 / 0", OttlRig.Fault)]
    [InlineData("1 / 0.0", OttlRig.Fault)]
    [InlineData("-(Len(body) + 1) * 2", "-10")]
    [InlineData("-body", OttlRig.Fault)]
    [InlineData("body + 1", OttlRig.Fault)]
    [InlineData("9223372036854775807 + 1", "-9223372036854775808")]
    public void Numbers_are_calculated(string expression, string expected) =>
        Assert.Equal(expected, OttlRig.Value(expression));

    [Theory]
    [InlineData("[false < true, true <= false, nil <= nil, nil < 1, nil != 1]", "[true,false,true,false,true]")]
    [InlineData("[Double('NaN') == Double('NaN'), Double('NaN') != 1, Double('NaN') < 1]", "[false,true,false]")]
    [InlineData("{'a': 1, 'b': [2]} == {'b': [2], 'a': 1}", "true")]
    [InlineData("[[1] == [1.0], [1] <= [1], [0x01] == ['AQ=='], {'a': nil} == {'b': nil}]",
        "[false,false,false,false]")]
    [InlineData(@"['\uff5e' < '😀', 'a' < 'ab', 0x02 > 0x0100]", "[true,true,true]")]
    [InlineData("[Duration('1m') > Duration('59s'), time > observed_time, time == 0]", "[true,true,false]")]
    [InlineData("not Len(body)", OttlRig.Fault)]
    [InlineData("true or ParseJSON(body) == nil", "true")]
    [InlineData("false or ParseJSON(body) == nil", OttlRig.Fault)]
    [InlineData("not attributes['none'] and not body", "true")]
    public void Values_are_compared(string expression, string expected) =>
        Assert.Equal(expected, OttlRig.Value(expression));

    [Theory]
    [InlineData("{'a': 1, 'b': [2,],}", "{'a':1,'b':[2]}")]
    [InlineData("{'a': 1 'b': 2}", "{'a':1,'b':2}")]
    [InlineData(@"'\x41\101\u00e4\U00000042'", "'AAäB'")]
    [InlineData(@"Hex('\a\f\v\d\b')", "'070c0b5c645c62'")]
    [InlineData("FLAG_NO_RECORDED_VALUE", "1")]
    public void Literals_are_read(string expression, string expected) =>
        Assert.Equal(expected, OttlRig.Value(expression));
}
