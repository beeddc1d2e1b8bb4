namespace Weir.Routing.Tests.Pipeline.Ottl;

public sealed class OttlTimeTests
{
    [Theory]
    [InlineData("Year(Time('Mar 17', '%b %d'))", "2025")]
    [InlineData("Year(Time('Mar 19', '%b %d'))", "2024")]
    [InlineData("UnixSeconds(Time('1970-01-01 03', '%F %H'))", "3600")]
    [InlineData("UnixSeconds(Time('1970-01-01 03', '%F %H', 'Local'))", "3600")]
    [InlineData("UnixSeconds(Time('1970-01-01T03Z', '%FT%HZ'))", "10800")]
    [InlineData("UnixSeconds(Time('1970-01-01 09', '%F %H', 'Asia/Tokyo'))", "0")]
    [InlineData("UnixSeconds(Time('1970-01-01 01 CET', '%F %H %Z', 'Europe/Paris'))", "0")]
    [InlineData("UnixSeconds(Time('1970-01-01 00 GMT', '%F %H %Z'))", "0")]
    [InlineData("Time('1970-01-01 00 PST', '%F %H %Z')", OttlRig.Fault)]
    [InlineData("UnixSeconds(Time('1970 02+01:30', '%Y %H%z'))", "1800")]
    [InlineData("UnixSeconds(Time('1970 02+01', '%Y %H%z'))", "3600")]
    [InlineData("FormatTime(Time('Dec  7 2024', '%b %d %Y'), '%F')", "'2024-12-07'")]
    [InlineData("FormatTime(Time('3/7/2024', '%m/%d/%Y'), '%F')", "'2024-03-07'")]
    [InlineData("UnixMilli(Time('1970 01.5Z', '%Y %S.%L%z'))", "1500")]
    [InlineData("UnixMicro(Time('1970 00.123+0000', '%Y %S.%f%z'))", "123000")]
    [InlineData("UnixNano(Time('1970 01 +00:00', '%Y %S,%s %j'))", "1000000000")]
    [InlineData("Time('9999', '%Y')", OttlRig.Fault)]
    [InlineData("Time('', '%L')", OttlRig.Fault)]
    [InlineData("Time(body, '%F')", OttlRig.Fault)]
    [InlineData("FormatTime(Time('mar, 4 mar 2025', '%a, %g %b %Y', locale = 'es-MX'), '%F')", "'2025-03-04'")]
    [InlineData("FormatTime(Time('3. März 2025', '%g. %B %Y', '', 'de'), '%F')", "'2025-03-03'")]
    [InlineData("FormatTime(Time('5 févr. 2025', '%g %b %Y', locale = 'fr'), '%F')", "'2025-02-05'")]
    [InlineData("Month(Time('sexta-feira, 2 de maio', '%A, %g de %B', locale = 'pt-BR'))", "5")]
    [InlineData("Hour(Time('julio 3:00 p. m.', '%B %l:%M %p', locale = 'es'))", "15")]
    [InlineData("Time('5 Mai 2025', '%g %B %Y', locale = 'it')", OttlRig.Fault)]
    public void A_time_is_read_in_its_zone_and_year(string expression, string expected) =>
        Assert.Equal(expected, OttlRig.Value(expression));

    [Theory]
    [InlineData("[Year(time), Month(time), Day(time), Weekday(time)]", "[2024,2,29,4]")]
    [InlineData("[Hour(time), Minute(time), Second(time), Nanosecond(time)]", "[23,59,59,123]")]
    [InlineData("[Day(Now()), Hour(Now()), Hour(Unix(0))]", "[11,1,2]")]
    [InlineData("Hour(Time('2024 05 -0700', '%Y %H %z'))", "5")]
    [InlineData("FormatTime(Time('2024-03-30 12', '%F %H', 'Europe/Paris') + Duration('24h'), '%H%z')", "'13+0200'")]
    [InlineData("FormatTime(time, '%T.%L|%S.%s%z')", "'23:59:59|59.000000123Z'")]
    [InlineData("[UnixSeconds(Unix(-1, 5)), UnixNano(Unix(1, -5))]", "[-1,999999995]")]
    [InlineData("Unix(9223372036854775807)", OttlRig.Fault)]
    [InlineData("FormatTime(TruncateTime(time, Duration('168h')), '%a %F %T')", "'Mon 2024-02-26 00:00:00'")]
    [InlineData("TruncateTime(time, Duration('0')) == time", "true")]
    [InlineData("Year(body)", OttlRig.Fault)]
    public void A_time_is_told_in_its_zone(string expression, string expected) =>
        Assert.Equal(expected, OttlRig.Value(expression));

    [Theory]
    [InlineData("Nanoseconds(Duration('1000h0.5s1ns'))", "3600000500000001")]
    [InlineData("[Hours(Duration('90m')), Minutes(Duration('-.5h')), Seconds(Duration('250ms'))]", "[1.5,-30,0.25]")]
    [InlineData("[Milliseconds(Duration('1999µs')), Microseconds(Duration('1999ns'))]", "[1,1]")]
    [InlineData("Duration('1d')", OttlRig.Fault)]
    [InlineData("Duration('5')", OttlRig.Fault)]
    [InlineData("Duration('2562048h')", OttlRig.Fault)]
    [InlineData("Seconds(time - (time - Duration('2s')))", "2")]
    [InlineData("Seconds(Duration('3s') + Duration('2s') - Duration('1s'))", "4")]
    [InlineData("Day(Duration('1s') + time)", "1")]
    [InlineData("time + time", OttlRig.Fault)]
    [InlineData("Duration('1s') * 2", OttlRig.Fault)]
    public void A_duration_has_every_nanosecond(string expression, string expected) =>
        Assert.Equal(expected, OttlRig.Value(expression));
}
