using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Tests.Pipeline.Ottl;

public sealed class OttlMistakeTests
{
    [Theory]
    [InlineData("merge_maps(cache, {}, 'insrt')", "expected one of 'insert', 'update', 'upsert', at character 23")]
    [InlineData("set(body, ConvertCase(body, 'uper'))",
        "expected one of 'lower', 'upper', 'snake', 'camel', at character 29")]
    [InlineData("replace_all_patterns(cache, 'keys', 'a', '')", "expected one of 'key', 'value'")]
    [InlineData("replace_pattern(body, 'a', 'b', SHA257)",
        "the function SHA257 is not supported (did you mean 'SHA256'?)")]
    [InlineData("replace_pattern(body, 'a', 'b', Split)", "expected a function of one string")]
    [InlineData("replace_pattern(body, 'a', 'b', MD5, '%d')", "the format needs one %s")]
    [InlineData("replace_pattern(body, 'a', 1)", "expected a string, got an integer, at character 28")]
    [InlineData("limit(cache, -1, [])", "limit must be at least 0")]
    [InlineData("limit(cache, 1, ['a', 'b'])", "the limit is less than the number of priority keys")]
    [InlineData("flatten(cache, depth = 0)", "depth must be at least 1")]
    [InlineData("flatten(cache, deep = 1)", "flatten takes target, prefix, depth, resolve_conflicts")]
    [InlineData("flatten(cache, depth = 1, 2)", "depth is given twice")]
    [InlineData("keep_keys(cache, [1])", "expected a list of strings")]
    [InlineData("append(body)", "append requires value or values")]
    [InlineData("set(body, Coalesce([]))", "Coalesce requires a list with at least one value")]
    [InlineData("set(body, ExtractPatterns(body, '(a)'))", "the pattern requires a named group")]
    [InlineData("set(body, ExtractGrokPatterns(body, '%{A}', true, ['A']))", "a definition must be NAME=pattern")]
    [InlineData("set(body, ParseKeyValue(body, ' '))", "the two delimiters must differ")]
    [InlineData("set(body, ParseKeyValue(body, ''))", "a delimiter cannot be empty")]
    [InlineData("set(body, ParseCSV(body, 'a', '::'))", "delimiter must be one character")]
    [InlineData("set(body, ParseSeverity(body, {'a': [{'range': '6xx'}]}))", "a mapping is written like")]
    [InlineData("set(body, IsInCIDR(body, ['10.0.0.0/33']))", "expected a network such as")]
    [InlineData("set(time, Time(body, '%Y-%Q'))", "unknown directive %Q in the time format")]
    [InlineData("set(time, Time(body, '%Y', 'Mars/Olympus'))", "the location is unknown")]
    [InlineData("set(time, Time(body, '%Y', locale = 'tlh'))", "supported locales: de, en")]
    [InlineData("set(span_id, SpanID(0x01))", "the id needs 8 bytes")]
    [InlineData("set(severity_text['a'], 1)", "severity_text cannot be indexed")]
    [InlineData("set(cache[1.5], 1)", "a key must be a string or an integer")]
    [InlineData("set(Split(body, ',')[0], 1)", "the target is not writable")]
    [InlineData("set(body, 1) where 'yes'", "a string is not a condition, at character 20")]
    [InlineData("set(body, 1) where IsRootSpan()", "IsRootSpan requires the context span")]
    [InlineData("convert_sum_to_gauge()", "convert_sum_to_gauge requires the context metric")]
    [InlineData("set(body, [1, 2)", "] is missing")]
    [InlineData("set(body, 1", ") is missing")]
    public void What_cannot_be_right_for_any_record_is_refused(string statement, string message)
    {
        var fault = Assert.Throws<OttlException>(() => OttlRig.Parse(statement));

        Assert.StartsWith(message, fault.Message.Replace('"', '\''), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("(")]
    [InlineData("[")]
    [InlineData("-")]
    [InlineData("not ")]
    [InlineData("Len(")]
    [InlineData("cache[")]
    public void Nesting_without_end_is_refused(string opening)
    {
        var fault = Assert.Throws<OttlException>(
            () => OttlRig.Parse("set(body, " + string.Concat(Enumerable.Repeat(opening, 50_000))));

        Assert.StartsWith("expressions are nested more than 64 deep", fault.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Len(body)", " + 1", "50004")]
    [InlineData("body == nil", " or false", "false")]
    public void A_long_chain_is_no_mistake(string first, string link, string expected) =>
        Assert.Equal(expected, OttlRig.Value(first + string.Concat(Enumerable.Repeat(link, 50_000))));
}
