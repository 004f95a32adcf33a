// The first statements of random_case in date_patterns.py.
:try RETURN apoc.date.parse("2033.4. 18 15:58:25:452:PM CEST Z x", "ms", "y.M.dd H:mm:s:SSS:a z XXX", "UTC") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("1700/12/31 0:28:00:28:AM -0530", "yyyy/MM/dd H:mm:KK:mm:a Z", "UTC")) AS v
:try RETURN apoc.temporal.format(datetime('1996-07-05T00:33:53.923000+05:30'), "S K G uuuu QQQQQ") AS v
:try RETURN apoc.date.format(datetime('1800-04-03T17:02:16.143000+01:00').epochMillis, "ms", "yyyyy YYYY y Z G", "UTC") AS v
:try RETURN apoc.date.format(datetime('1993-03-27T12:11:45.251000[UTC]').epochMillis, "ms", "u X H XXX XX", "Asia/Tokyo") AS v
:try RETURN apoc.date.parse(".+5.2023", "ms", "d.M.yyyy", "Europe/Berlin") AS v
:try RETURN apoc.date.convertFormat("Jan 1 1976 +11 PM +01:00 (Mon, AD) x", "MMM d uuuu K a XX[' ('[EEE, ]G')']", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.format(datetime('2007-03-11T10:28:25.399000[America/New_York]').epochMillis, "ms", "m MMMM MMM k MM", "Asia/Tokyo") AS v
:try RETURN apoc.date.convertFormat("02 +11:00 America/New_York", "['on ']HH XX VV", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.convertFormat("2010.Feb.31", "u.MMMM.dd", "uuuu-MM-dd") AS v
:try RETURN apoc.date.parse("2008.October.5 07 1 EST", "ms", "yyyy.MMMM.d kk m z", "Asia/Tokyo") AS v
:try RETURN apoc.temporal.format(datetime('1996-10-02T01:17:39.424000[America/New_York]'), "e Z x SSS Q") AS v
:try RETURN apoc.date.parse("15:+55 +1100", "ms", "HH:mm XX", "UTC") AS v
:try RETURN apoc.date.parse("-200322803PM", "ms", "Hmmsshmma", "Asia/Tokyo") AS v
:try RETURN apoc.date.convertFormat("08 18 42 086000 PM Z America/New_York", "hh m ss SSSSSS a xx VV", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("12 16 56 PM -11:00 GMT", "ms", "HH mm ss a XXX z", "America/New_York") AS v
:try RETURN apoc.temporal.format(datetime('2020-03-29T02:30:00[UTC]'), "e n c LLL MMM") AS v
:try RETURN apoc.date.parse("28 02 2010 Fri", "ms", "dd MM yyyy EEEE", "UTC") AS v
:try RETURN apoc.date.convertFormat("PM 03 15 GMT-11 (Mon, ", "a hh HH O[' ('[EEE, ]G')']", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("28.02.2012 12:38:58:957:PM GMT GMT+1:30", "ms", "dd.MM.yyyy hh:mm:s:SSS:a z Z", "UTC") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("1987-30-Sat 3:50:13", "YYYY-w-EEE H:mm:ss", "UTC")) AS v
:try RETURN apoc.date.format(datetime('1997-09-12T06:03:13.852000[Europe/Berlin]').epochMillis, "ms", "G XX H m u", "Asia/Tokyo") AS v
:try RETURN apoc.date.parse("89-03-16 00:17:AM PDT", "ms", "yy-MM-d HH:mm:a z", "Australia/Sydney") AS v
:try RETURN apoc.date.convertFormat("530406", "Hmmss", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("02PM +0530 x", "ms", "hha XX", "Europe/Berlin") AS v
:try RETURN apoc.date.parse("092438AM +00 AEST", "ms", "hhmmssa X z", "Europe/Berlin") AS v
:try RETURN apoc.date.convertFormat("Feb12", "yyMMMd", "uuuu-MM-dd") AS v
:try RETURN apoc.date.convertFormat("021500215AM +05:00 CET x", "HHmmssKmma XXX z", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.temporal.format(datetime('2021-11-07T01:45:00[Europe/Berlin]'), "D a ee LLL G") AS v
:try RETURN apoc.date.convertFormat("0018-60-366", "uuuu-DD-MM", "uuuu-MM-dd") AS v
:try RETURN apoc.date.parse("8 32 2017", "ms", "M d yyyy", "Australia/Sydney") AS v
:try RETURN apoc.date.parse("1989/130 15:27:54 PST GMT-0:30", "ms", "yyyy/D kk:mm:ss z Z", "Europe/Berlin") AS v
:try RETURN apoc.date.parse("12:10", "ms", "HH:s", "UTC") AS v
:try RETURN apoc.date.parse("1/12/2035 PM:10:18:40:22 EDT x", "ms", "dd/MM/yyyy a:hh:mm:s:H z", "Australia/Sydney") AS v
:try RETURN apoc.date.convertFormat("08 30 48", "kk m s", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("May.01 ", "ms", "MMMM.dd", "UTC") AS v
:try RETURN apoc.date.parse("0018 Oct 12 19:7:PM GMT-00:00", "ms", "yyyy MMM d kk:h:a z", "Australia/Sydney") AS v
:try RETURN apoc.date.convertFormat("2020 Mar 29 2300AM x", "uuuu MMM d hmsa", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("202746164PM -1130 GMT", "ms", "HHmmsSSSa X z", "UTC") AS v
:try RETURN apoc.date.parse("43640346", "ms", "HmmssSSS", "Europe/Berlin") AS v
:try RETURN apoc.date.convertFormat("12 20 17 Wed 24:54:29:00:54:AM", "MM d yy EEE kk:mm:s:KK:mm:a", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("Jan-19", "ms", "MMM-yy", "Asia/Tokyo") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("1979.22.Sunday 00:24:56:785 x", "YYYY.ww.EEEE HH:mm:ss:SSS", "America/New_York")) AS v
:try RETURN apoc.date.convertFormat("19971 23", "['on ']yD HH", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("140038sunday 12:6:25:AM", "ms", "YYYYwwEEEE h:m:ss:a", "UTC") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("18 41 12", "H mm ss", "Europe/Berlin")) AS v
:try RETURN apoc.date.parse("31-Dec-2003", "ms", "dd-MMM-yyyy", "America/New_York") AS v
:try RETURN apoc.date.convertFormat("024.02.28 128 EDT", "uuuu.M.dd Hm z", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("2025 060 PM:-12:12 -0530 CST", "ms", "y DDD a:hh:kk XX z", "Australia/Sydney") AS v
:try RETURN apoc.date.parse("1976-2-28 x", "ms", "yyyy-M-d", "Europe/Berlin") AS v
:try RETURN apoc.date.convertFormat("2018/ 38", "[yyy/DD][dd-MM-yyyy-dd]", "uuuu-MM-dd") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("20 10 25 Sun -02:13:0:000 CET x", "yy M d EEE HH:mm:s:SSS z", "Asia/Tokyo")) AS v
:try RETURN apoc.date.convertFormat("92.06.09.161 0:10:29:383 ", "yy.MM.dd.D H:mm:ss:SSS", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("2025.59 1225AM -0000", "ms", "yyyy.DD hmma XX", "America/New_York") AS v
:try RETURN apoc.temporal.format(datetime('2020-10-25T02:30:00Z'), "uuuu yy c D LLL") AS v
:try RETURN apoc.date.parse("3.01", "ms", "M.dd", "Asia/Tokyo") AS v
:try RETURN apoc.date.parse("18009Sat60 12 35 JST", "ms", "YYYYwEEEDD HH mm z", "America/New_York") AS v
:try RETURN apoc.date.format(datetime('2032-01-01T19:54:47.108000[America/New_York]').epochMillis, "ms", "XX k S yyyyy E", "Asia/Tokyo") AS v
:try RETURN apoc.date.parse("01/32/2011 :AM GMT+0:30 GMT x", "ms", "MM/dd/yyy hh:a Z z", "Asia/Tokyo") AS v
:try RETURN apoc.temporal.format(datetime('0013-08-19T12:26:05.034000+01:00'), "yyyy xxx c hh xx") AS v
:try RETURN apoc.date.parse("040908AD 0 58 AEST", "ms", "MMddyyG H mm z", "Australia/Sydney") AS v
:try RETURN apoc.date.convertFormat("1996 031 26", "uuuu DD w", "uuuu-MM-dd") AS v
:try RETURN apoc.date.convertFormat("12:04:13:0998 ", "HH:mm:s:SSS[' ('[EEE, ]G')']", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.convertFormat("08August28 (AD)", "yyMMMdd[' ('[EEE, ]G')']", "uuuu-MM-dd") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("14 13 2021 14 2:24:0:000:AM", "dd M y dd h:mm:s:SSS:a", "Australia/Sydney")) AS v
:try RETURN apoc.date.format(datetime('2032-12-30T18:14:36.775000+05:30').epochMillis, "ms", "MMM EEEE K yyyyy m", "America/New_York") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("16:-05:474", "k:mm:SSS", "Europe/Berlin")) AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("0 09 12 09 AM", "H mm hh mm a", "UTC")) AS v
:try RETURN apoc.date.parse("-2020 0089", "ms", "y DDD", "America/New_York") AS v
:try RETURN apoc.date.parse("2015.20 ", "ms", "yyyy.dd", "UTC") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("1992.October.26.300 12:46:PM +0100", "yyy.MMMM.dd.DDD HH:m:a X", "UTC")) AS v
:try RETURN apoc.date.convertFormat("12-60-0029 123450253000000 America/New_York -11:00", "M-d-uuu HmmssSSSSSSSSS VV xxx", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.format(datetime('1988-02-28T00:22:30.059000[Australia/Sydney]').epochMillis, "ms", "d E MMMM m M", "Australia/Sydney") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("1/03/2003/1 PM:09:55:03:21 ", "d/MM/yyyy/d a:hh:m:ss:H", "UTC")) AS v
:try RETURN apoc.date.convertFormat("101001101", "dMMuuuuww", "uuuu-MM-dd") AS v
:try RETURN apoc.date.convertFormat("142031 Z", "HHmmss xx", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("3-12", "ms", "M-dd", "Asia/Tokyo") AS v
:try RETURN apoc.date.convertFormat("02:29:00 +11:00", "['on ']HH:m:ss XXX", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("February291980 x", "ms", "MMMMddy", "America/New_York") AS v
:try RETURN apoc.date.parse("September/1/1700/36 10:PM EDT", "ms", "MMMM/d/y/ww h:a z", "Asia/Tokyo") AS v
:try RETURN apoc.temporal.format(datetime('2021-03-14T02:15:00Z'), "XXX GGGG EEEEE hh SSS") AS v
:try RETURN apoc.date.format(datetime('2003-10-17T12:07:25.673000[Asia/Tokyo]').epochMillis, "ms", "K yyyyy y S XXX", "UTC") AS v
:try RETURN apoc.date.parse("15/59/AD 9 PM CST +0100 ", "ms", "y/D/G h a z Z", "Australia/Sydney") AS v
:try RETURN apoc.date.convertFormat("13", "HH", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.temporal.format(datetime('1400-03-01T12:29:47.002000+01:00'), "EEEE Z k QQ VV") AS v
:try RETURN apoc.date.parse("0018 ", "ms", "HHmmss", "Europe/Berlin") AS v
:try RETURN apoc.date.parse("77-365 AM 00 18 58 513 24", "ms", "yy-DD a KK mm ss SSS k", "America/New_York") AS v
:try RETURN apoc.date.convertFormat("06:AM GMT+11", "hh:a O", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.convertFormat("03February2030AD 051334AM CST -0030", "ddMMMMuuuG hhmmsa z Z", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.temporal.format(datetime('2021-11-07T01:45:00+05:30'), "W ss SSSSSS yy MMMM") AS v
:try RETURN apoc.temporal.format(datetime('1991-01-01T23:54:27.753000-03:00'), "uuuu z QQQ S OOOO") AS v
:try RETURN apoc.date.parse("1400-03-01 0", "ms", "yyy-MM-dd H", "Asia/Tokyo") AS v
:try RETURN apoc.temporal.format(datetime('1600-07-22T12:59:50.178000+01:00'), "yyyyy VV MMMMM x n") AS v
:try RETURN apoc.date.parse("29.Mar.20 x", "ms", "dd.MMM.yy", "Europe/Berlin") AS v
:try RETURN apoc.date.convertFormat("027.-141", "y.D", "uuuu-MM-dd") AS v
:try RETURN apoc.date.format(datetime('1970-12-31T12:55:53.422000[UTC]').epochMillis, "ms", "M d SSS ss MMMM", "America/New_York") AS v
:try RETURN apoc.date.parse("8 +05 2004 0 17 59 AM EST", "ms", "d MM y K mm ss a z", "Australia/Sydney") AS v
:try RETURN apoc.date.format(datetime('1500-12-31T00:34:30.949000+01:00').epochMillis, "ms", "M S w XXX DDD", "Asia/Tokyo") AS v
:try RETURN apoc.date.convertFormat("0005December31 00:23:18:620000 (AD)", "uuuuMMMMdd HH:mm:s:SSSSSS[' ('[EEE, ]G')']", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.convertFormat("07.11.2021 01:29:00:000 GMT-00:00", "dd.M.uuu HH:m:ss:SSS ZZZZ", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("0211", "yyMd", "America/New_York")) AS v
:try RETURN apoc.date.parse(":13", "ms", "HH:mm", "Australia/Sydney") AS v
:try RETURN apoc.date.convertFormat("AM 12 30 31 005 24", "a hh mm ss SSS kk", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("2033 Dec 31 0:27", "ms", "yyyy MMM dd H:m", "Asia/Tokyo") AS v
:try RETURN apoc.date.parse("1997/3/07", "ms", "yyyy/M/dd", "Asia/Tokyo") AS v
:try RETURN apoc.date.parse("01/01/1978 PM12 325012", "ms", "dd/MM/y ahhmskk", "America/New_York") AS v
:try RETURN apoc.temporal.format(datetime('2008-04-14T09:43:26.123000[Australia/Sydney]'), "SSS G n X H") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("1976 12 12 1538 GMT-01:00 EDT", "yyyy MM d HHmm z z", "America/New_York")) AS v
:try RETURN apoc.date.parse("00 38", "ms", "y ww", "America/New_York") AS v
:try RETURN apoc.date.parse("3.1.2015", "ms", "M.d.yyy", "Europe/Berlin") AS v
:try RETURN apoc.date.convertFormat("2022/10/Tue 3:48:23", "['on ']YYYY/ww/EEE H:mm:s", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("AM 2 30 00 000 02 +0100", "ms", "a h m ss SSS kk X", "Europe/Berlin") AS v
:try RETURN apoc.date.format(datetime('1700-07-02T12:07:06.270000+01:00').epochMillis, "ms", "K W XXX YYYY X", "UTC") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("0314 1500000 +11 EST x", "MMdd HHmssSSS X z", "America/New_York")) AS v
:try RETURN apoc.date.parse("1986 250 8 CET GMT+0:30", "ms", "yyyy DD HH z Z", "Australia/Sydney") AS v
:try RETURN apoc.date.parse("00.12.00", "ms", "yy.M.dd", "Australia/Sydney") AS v
:try RETURN apoc.date.convertFormat("0045615", "HHmmssSSS", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.convertFormat("1700 Mar 01", "[yyyy.MMMM.dd][yyyy MMM dd]", "uuuu-MM-dd") AS v
:try RETURN apoc.date.parse("10/06/Monday 03:36:14:03:36:AM GMT-5:00", "ms", "YY/ww/EEEE HH:m:ss:hh:m:a Z", "America/New_York") AS v
:try RETURN apoc.date.parse(" 01.07.19.Thu 39:48", "ms", "yy.MM.d.EEE mm:ss", "UTC") AS v
:try RETURN apoc.date.parse("31 12 29 05:00:01:411 -01:00 EST", "ms", "d M yy kk:mm:ss:SSS XXX z", "Asia/Tokyo") AS v
:try RETURN apoc.date.parse("1500-11-22-11 12:27:53:006", "ms", "yyyy-M-dd-M HH:mm:s:SSS", "America/New_York") AS v
:try RETURN apoc.date.convertFormat("2007/1/27", "[yyyy/M/d][uuuuMMMdddd]", "uuuu-MM-dd") AS v
:try RETURN apoc.date.parse("1996 02 29 AD 15 20 32 GMT GMT-11:00", "ms", "yyyy MM dd G HH m s z Z", "UTC") AS v
:try RETURN apoc.date.parse("-053", "ms", "yyy-DDD", "America/New_York") AS v
:try RETURN apoc.date.convertFormat("2 002 AM -00:00 Asia/Tokyo", "['on ']H KK a xxx VV", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("1986 1", "yyyy D", "UTC")) AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("03112024 9:53:AM JST", "ddMyyyy k:mm:a z", "Australia/Sydney")) AS v
:try RETURN apoc.date.convertFormat("00 27 51 060", "HH m ss SSS", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.convertFormat("2023-04-24-04 (Mon, ", "yyyy-MM-d-MM[' ('[EEE, ]G')']", "uuuu-MM-dd") AS v
:try RETURN apoc.date.convertFormat("1 -01", "HH X", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.convertFormat("19960625 20 42 57 4 AM +0100 Australia/Sydney", "yyyyMMdd kk mm ss S a X VV", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.convertFormat("28-February-1982 00 -00:00 UTC", "['on ']dd-MMMM-yyy HH xxx VV", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("13 49 598 GMT-11:00 AEST", "ms", "HH mm SSS z z", "America/New_York") AS v
:try RETURN apoc.date.convertFormat("11/June/29/29 22 48 +05:00 Asia/Tokyo", "yy/MMMM/d/d kk mm xxx VV", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.convertFormat("2020/10/25 AM:02:2 +1100 Asia/Tokyo", "yyyy/MM/dd a:hh:H XX VV", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.convertFormat("0016/06/011/11 2157 (AD)", "yyyy/MM/d/d Hmm[' ('[EEE, ]G')']", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.temporal.format(datetime('2018-01-01T12:50:42.166000Z'), "XXXXX m MM M ZZZZZ") AS v
:try RETURN apoc.date.convertFormat(" 10:41:48:-029:AM", "hh:m:ss:SSS:a", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.format(datetime('2035-03-01T00:24:09.995000-03:00').epochMillis, "ms", "MMMM YYYY d D XXX", "Australia/Sydney") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("71.03.01", "yy.MM.dd", "Australia/Sydney")) AS v
:try RETURN apoc.temporal.format(datetime('2002-03-01T19:17:13.046000[Australia/Sydney]'), "QQ MMMM k W z") AS v
:try RETURN apoc.date.parse("02:15:000:000 Z CEST", "ms", "HH:m:ss:SSS XXX z", "America/New_York") AS v
:try RETURN apoc.date.parse("2000.-226", "ms", "yyyy.D", "Europe/Berlin") AS v
:try RETURN apoc.date.parse(" 1801-April-13", "ms", "y-MMMM-dd", "Europe/Berlin") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("78-365 :20:34:852 GMT-01:30 CET", "yy-DDD H:mm:s:SSS z z", "America/New_York")) AS v
:try RETURN apoc.date.format(datetime('0018-01-17T00:43:31.790000+01:00').epochMillis, "ms", "hh MMMM MM DDD EEEE", "America/New_York") AS v
:try RETURN apoc.date.convertFormat(" 53", "kk m", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.format(datetime('1970-03-09T12:12:44.569000[Europe/Berlin]').epochMillis, "ms", "E hh DDD S D", "Asia/Tokyo") AS v
:try RETURN apoc.date.format(datetime('1995-01-23T18:57:07.793000[Australia/Sydney]').epochMillis, "ms", "M yyyy u MMMM ss", "America/New_York") AS v
:try RETURN apoc.date.convertFormat("1991--37-Fri 2455105780000255PM -11:30:15 America/New_York", "YYYY-w-EEE HHmmsSSSSSShhmma XXXXX VV", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("00462495", "HHmmssSSS", "UTC")) AS v
:try RETURN apoc.date.convertFormat("2027Jan01", "[MMM/dd/u][yMMMdd]", "uuuu-MM-dd") AS v
:try RETURN apoc.date.parse("28/Apr/13", "ms", "yy/MMM/dd", "Europe/Berlin") AS v
:try RETURN apoc.date.parse("01Apr1991Jan 01446PM", "ms", "ddMMMyyyMMM Kmmssa", "UTC") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("2018-Dec-24 ", "yyyy-MMM-dd", "America/New_York")) AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("29 14 21 970", "HH m ss SSS", "Australia/Sydney")) AS v
:try RETURN apoc.date.parse("-7.24.2034 2412AM -0530", "ms", "M.dd.y kkhha Z", "Asia/Tokyo") AS v
:try RETURN apoc.date.parse("January117 PM12540391212", "ms", "MMMMdyy ahhmssSSSH", "Australia/Sydney") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("21.11.07 AM 1 45 0 000 01", "yy.M.dd a K mm s SSS HH", "America/New_York")) AS v
:try RETURN apoc.date.convertFormat("201222828 24:26:AM x", "yyyyMdd k:mm:a", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.temporal.format(datetime('0009-12-31T12:43:17.756000+01:00'), "O YYYY QQ k M") AS v
:try RETURN apoc.date.format(datetime('2020-03-29T02:30:00[Australia/Sydney]').epochMillis, "ms", "W ss MMM d DDD", "Asia/Tokyo") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("1984/12/09 00:44:12:44:AM", "yyyy/M/dd HH:mm:hh:mm:a", "UTC")) AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("03 31 2027 14 PM-0618 CEST Z", "MM dd y ww ahhHH z XXX", "UTC")) AS v
:try RETURN apoc.date.convertFormat("1400.+03.1 7:27:18:1 +11", "uuuu.MM.d k:mm:ss:S X", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.convertFormat("on 08:-11", "['on ']HH:mm", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("1974-03-1", "yyy-MM-d", "Europe/Berlin")) AS v
:try RETURN apoc.date.parse("12 AM", "ms", "hh a", "Europe/Berlin") AS v
:try RETURN apoc.date.convertFormat("-28 -2 72 10", "d M yy ww", "uuuu-MM-dd") AS v
:try RETURN apoc.date.convertFormat("+2019//12", "uuuu/MM/dd", "uuuu-MM-dd") AS v
:try RETURN apoc.date.format(datetime('2024-02-29T00:45:42.777000+05:30').epochMillis, "ms", "a EEEE w K hh", "UTC") AS v
:try RETURN apoc.temporal.format(datetime('2001-05-05T12:46:19.413000[UTC]'), "yy O QQ K VV") AS v
:try RETURN apoc.date.convertFormat("366:04:38:540000000", "k:mm:ss:SSSSSSSSS", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("29/2/08/Fri PM1212 EST", "ms", "dd/M/yy/EEE ahH z", "Australia/Sydney") AS v
:try RETURN apoc.date.format(datetime('1995-02-22T10:38:53.139000[Asia/Tokyo]').epochMillis, "ms", "MMM S H u y", "UTC") AS v
:try RETURN apoc.date.format(datetime('1976-02-29T12:38:33.626000[Australia/Sydney]').epochMillis, "ms", "Z M D W E", "UTC") AS v
:try RETURN apoc.date.convertFormat("07November2021 01:45:00:000:AM Z", "ddMMMMy HH:mm:ss:SSS:a XXX", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("AM:12:03:58:053:24 Z", "ms", "a:hh:mm:ss:SSS:k XXX", "Asia/Tokyo") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("16 Oct 2014 42 07::14:99 PST", "dd MMM yyyy ww HH:m:ss:SSS z", "Europe/Berlin")) AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("13510151PM", "HHmmhhmma", "America/New_York")) AS v
:try RETURN apoc.date.convertFormat("77Feb28", "yyMMMdd", "uuuu-MM-dd") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("1/07/2035/182 14:26:59:838:PM", "d/MM/yyyy/DDD kk:mm:s:SSS:a", "America/New_York")) AS v
:try RETURN apoc.date.parse("2010February28 11 CEST ", "ms", "yyyyMMMMdd hh z", "America/New_York") AS v
:try RETURN apoc.date.parse("12AM GMT-1:30 JST", "ms", "ha Z z", "UTC") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("1994/12/31 14 EST -00", "y/MM/d HH z X", "America/New_York")) AS v
:try RETURN apoc.date.convertFormat("1/01/21 125218822 -11:00 GMT x", "d/MM/yy HHmssSSS XX z", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.convertFormat("15 24 38 4 PM", "HH mm ss S a", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("1995 Jun 25 23:32:35 CET", "ms", "y MMM d HH:mm:ss z", "Europe/Berlin") AS v
:try RETURN apoc.temporal.format(datetime('2015-01-01T12:38:07.439000+05:30'), "w MMMM uuuu M O") AS v
:try RETURN apoc.date.convertFormat("2008.2.28 00:31:16:12:31:AM +00:00:15 UTC", "yyyy.M.dd HH:mm:ss:hh:mm:a XXXXX VV", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("28013 12", "ms", "yyDDD k", "Asia/Tokyo") AS v
:try RETURN apoc.date.format(datetime('1400-01-01T12:58:48.839000+01:00').epochMillis, "ms", "W G hh u w", "America/New_York") AS v
:try RETURN apoc.date.convertFormat("AM:12:00", "a:h:HH", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("64637926", "ms", "HmmsSSS", "Australia/Sydney") AS v
:try RETURN apoc.date.convertFormat("11:36:PM", "['on ']h:m:a", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("06", "HH", "UTC")) AS v
:try RETURN apoc.date.convertFormat("12:00:33", "HH:mm:s", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("1994-11-Sunday 052PM +00 PST", "ms", "YYYY-ww-EEEE Kmma X z", "Australia/Sydney") AS v
:try RETURN apoc.date.parse("2:15:00:000", "ms", "H:mm:ss:SSS", "UTC") AS v
:try RETURN apoc.date.convertFormat("2025--6-20 23 +17 -05:00 GMT", "yyyy-M-d HH m Z z", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("78 Sep 01 Wednesday 11:40:17", "ms", "yy MMMM dd EEEE k:mm:ss", "Europe/Berlin") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("24", "HH", "America/New_York")) AS v
:try RETURN apoc.date.parse("+1994 73", "ms", "yyy D", "Asia/Tokyo") AS v
:try RETURN apoc.date.parse("20 44 Sun 44 30 0 000 AM", "ms", "YY ww EEE ww mm s SSS a", "Europe/Berlin") AS v
:try RETURN apoc.temporal.format(datetime('1400-01-01T08:04:10.505000+01:00'), "XX yyyy QQ MMMM x") AS v
:try RETURN apoc.date.parse("02:30:0:000", "ms", "HH:m:s:SSS", "Australia/Sydney") AS v
:try RETURN apoc.date.convertFormat("29.03.76 00:17 +05:00:15 Asia/Tokyo (AD)", "d.MM.yy HH:m XXXXX VV[' ('[EEE, ]G')']", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.format(datetime('2034-01-14T12:12:14.739000Z').epochMillis, "ms", "a S yyyyy DDD SSS", "Europe/Berlin") AS v
:try RETURN apoc.date.parse(" -1130", "ms", "H XX", "Australia/Sydney") AS v
:try RETURN apoc.date.parse("Feb/25/20 08 AM GMT+00:30", "ms", "MMM/dd/yy hh a z", "Asia/Tokyo") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("34 17 Tue 04", "YY ww EEE MM", "Asia/Tokyo")) AS v
:try RETURN apoc.date.parse("4:04:PM +0500", "ms", "h:mm:a X", "Australia/Sydney") AS v
:try RETURN apoc.date.parse("29.12.15 16:9:0", "ms", "yy.M.dd HH:m:s", "UTC") AS v
:try RETURN apoc.date.parse("2029 12 31 31", "ms", "y MM dd dd", "Asia/Tokyo") AS v
:try RETURN apoc.date.parse("1800/36/WED/-03", "ms", "YYY/ww/EEE/dd", "UTC") AS v
:try RETURN apoc.date.convertFormat("19/6/30 332AM ", "yy/M/dd hmma", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("01600 10 13 5:06:52", "yyyy MM dd k:mm:s", "Europe/Berlin")) AS v
:try RETURN apoc.date.convertFormat("2005/10/03 152847+0328PM", "yyyy/MM/dd Hmmsshhmma", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("24 01 Sunday 20 ", "ms", "YY ww EEEE HH", "Asia/Tokyo") AS v
:try RETURN apoc.date.convertFormat("5 -01:00", "['on ']kk Z", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.temporal.format(datetime('1994-08-08T14:29:22.327000[UTC]'), "YYYY Q D Z MM") AS v
:try RETURN apoc.date.convertFormat("on 00/February/8 6:58:08:008000000", "['on ']yy/MMMM/d H:mm:ss:SSSSSSSSS", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.convertFormat("043662007Mon 1936 +01 Asia/Tokyo", "MMddyEEE HHmm X VV", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("21 November 07 01450000AM JST", "ms", "yy MMMM dd HHmsSSSa z", "Europe/Berlin") AS v
:try RETURN apoc.date.convertFormat("22-156  195927 EDT (Mon, AD)", "yy-D Hmmss z[' ('[EEE, ]G')']", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("2020.10.25 AM2300000002 EST", "yyy.M.dd aKmssSSSHH z", "Asia/Tokyo")) AS v
:try RETURN apoc.date.parse("12-05-2019 0049AM +0100", "ms", "dd-MM-y KKmma X", "UTC") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("2017Dec01", "yyyyMMMdd", "UTC")) AS v
:try RETURN apoc.date.parse("004/6/5 11:366:9:PM +0030", "ms", "yyy/M/d KK:m:s:a XX", "Australia/Sydney") AS v
:try RETURN apoc.date.parse("1400.Mar.01 12 12 PM", "ms", "y.MMM.dd HH h a", "America/New_York") AS v
:try RETURN apoc.date.parse("0601987", "ms", "ddMMyyyy", "Australia/Sydney") AS v
:try RETURN apoc.date.convertFormat("28 02 1984 8:AM JST -00:30 x", "['on ']d MM uuuu K:a z XX", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("2030 12", "ms", "yyyyM H", "Australia/Sydney") AS v
:try RETURN apoc.date.convertFormat("14/3/2021", "d/M/yyyy", "uuuu-MM-dd") AS v
:try RETURN apoc.date.convertFormat("29365", "yyD", "uuuu-MM-dd") AS v
:try RETURN apoc.temporal.format(datetime('2008-02-29T12:58:53.604000[Australia/Sydney]'), "k XXXXX a EEEE QQ") AS v
:try RETURN apoc.date.parse("0535PM +1100", "ms", "hhma Z", "UTC") AS v
:try RETURN apoc.date.parse("05:38:08:+712:AM", "ms", "H:mm:ss:SSS:a", "Australia/Sydney") AS v
:try RETURN apoc.date.parse("18-1-1 12:36:57:69 +01:00", "ms", "yy-M-d HH:m:s:SSS XXX", "Europe/Berlin") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("911 9:1 EDT GMT+05:30", "Md H:m z z", "America/New_York")) AS v
:try RETURN apoc.date.convertFormat("21 3 13 12 AM:12:08:56:12 -01:00 (Mon, ", "dd M uu w a:h:mm:s:HH XXX[' ('[EEE, ]G')']", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("2015-000 0", "ms", "yyyy-DD H", "Europe/Berlin") AS v
:try RETURN apoc.date.format(datetime('2023-03-01T15:06:02.949000+05:30').epochMillis, "ms", "MMMM yyyy YYYY W XXX", "UTC") AS v
:try RETURN apoc.date.parse("1986-28-Saturday 1:51:AM CET +11", "ms", "YYY-ww-EEEE h:mm:a z X", "Australia/Sydney") AS v
:try RETURN apoc.date.parse("2024 9 Wed 29", "ms", "YYYY w EEE HH", "UTC") AS v
:try RETURN apoc.temporal.format(datetime('1987-11-08T11:07:44.498000[Europe/Berlin]'), "W MM yyyy QQQQQ O") AS v
:try RETURN apoc.date.format(datetime('1970-08-09T03:05:34.493000[Europe/Berlin]').epochMillis, "ms", "yy k XX Z EEEE", "America/New_York") AS v
:try RETURN apoc.date.convertFormat("0008 032 30 00 54 14 PDT", "uuuu D d HH m ss z", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse("+1998/Jan/1", "ms", "yyyy/MMM/d", "America/New_York") AS v
:try RETURN apoc.date.format(datetime('2023-07-19T12:46:44.955000+05:30').epochMillis, "ms", "X m yyyyy K M", "Europe/Berlin") AS v
:try RETURN apoc.date.parse("+06", "ms", "yy", "Australia/Sydney") AS v
:try RETURN apoc.temporal.format(datetime('2020-03-29T02:30:00[Europe/Berlin]'), "e SSSSSS Z d QQQQQ") AS v
:try RETURN apoc.date.parse("202114Mar", "ms", "yyyddMMM", "Asia/Tokyo") AS v
:try RETURN apoc.date.parse("2026.9.Saturday 00:12:AM +11 EDT x", "ms", "YYYY.w.EEEE HH:hh:a X z", "Europe/Berlin") AS v
:try RETURN apoc.temporal.format(datetime('2021-03-14T02:15:00+05:30'), "MM MMMM d MMMMM VV") AS v
:try RETURN apoc.date.parse("2006 01 14:20:59", "ms", "yyyy DD H:mm:ss", "Australia/Sydney") AS v
:try RETURN apoc.date.format(datetime('2021-03-14T02:15:00[Europe/Berlin]').epochMillis, "ms", "k W u m DDD", "Australia/Sydney") AS v
:try RETURN apoc.date.parse("12 GMT-11:30 x", "ms", "H z", "Asia/Tokyo") AS v
:try RETURN apoc.date.format(datetime('2021-11-07T01:45:00[Australia/Sydney]').epochMillis, "ms", "k X EEEE m a", "America/New_York") AS v
:try RETURN apoc.date.parse("26/10/14  10 GMT-11:30 JST", "ms", "yy/MM/dd HH Z z", "UTC") AS v
:try RETURN apoc.date.convertFormat("20110628179", "yyyMMddDDD", "uuuu-MM-dd") AS v
:try RETURN apoc.date.parse("2014Sun", "ms", "YYwwEEE", "Australia/Sydney") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("081744947", "HHmmsSSS", "Australia/Sydney")) AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("2003 366 16 AD 122651 +01:00 JST", "yyyy M dd G Hmss XXX z", "Europe/Berlin")) AS v
:try RETURN apoc.date.parse("1989/12/31 +12 22 2 -05", "ms", "yyyy/M/d k mm s X", "Europe/Berlin") AS v
:try RETURN apoc.date.convertFormat("020 3 29 2:30:00:AM -1130 GMT (Mon, AD)", "yyyy M d K:m:ss:a XXX z[' ('[EEE, ]G')']", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.parse(" 1:AM GMT-00:00 CET", "ms", "K:a z z", "UTC") AS v
:try RETURN apoc.date.parse("4:47:AM GMT+00:00", "ms", "h:mm:a z", "UTC") AS v
:try RETURN apoc.date.format(datetime('1971-09-24T12:46:38.011000Z').epochMillis, "ms", "H E yyyyy d a", "Asia/Tokyo") AS v
:try RETURN apoc.date.convertFormat("14-03-1993", "dd-MM-u", "uuuu-MM-dd") AS v
:try RETURN apoc.date.parse("September/09/2002/ 366 x", "ms", "MMMM/dd/yyyy/DD", "Asia/Tokyo") AS v
:try RETURN apoc.temporal.format(datetime('1993-03-01T12:02:48.665000[Australia/Sydney]'), "H MMM O QQQ eee") AS v
:try RETURN apoc.date.parse("002:30 -01:00", "ms", "HH:mm XXX", "America/New_York") AS v
:try RETURN apoc.date.parse("7/24/1988 12 EDT", "ms", "M/d/yyyy HH z", "Asia/Tokyo") AS v
:try RETURN apoc.date.parse("0112030 12128014AM +01", "ms", "ddMyyyy hmssSSSa X", "Asia/Tokyo") AS v
:try RETURN apoc.date.parse("17", "ms", "HH", "Asia/Tokyo") AS v
:try RETURN apoc.date.convertFormat("1992Mar019 +12 +0530 Europe/Berlin", "yyyyMMMdd HH XX VV", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("2020-299 +230 AEST", "yyyy-DDD Hmm z", "UTC")) AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("1-03-2021  CET", "d-MM-yyyy HH z", "America/New_York")) AS v
:try RETURN apoc.date.parse("73-060", "ms", "yy-DDD", "UTC") AS v
:try RETURN apoc.date.parse("7743Sunday 004136024 +00", "ms", "YYwEEEE HHmmsSSS X", "UTC") AS v
:try RETURN apoc.date.parse("20131984", "ms", "Mdyyyy", "Asia/Tokyo") AS v
:try RETURN apoc.date.parse("1990.49.Friday 190202", "ms", "YYYY.ww.EEEE kkmmss", "America/New_York") AS v
:try RETURN apoc.date.format(datetime('2020-10-25T02:30:00[Asia/Tokyo]').epochMillis, "ms", "G D yyyy EEEE XX", "Australia/Sydney") AS v
:try RETURN apoc.date.parse("2017/12", "ms", "yyy/MM", "Asia/Tokyo") AS v
:try RETURN apoc.date.parse("08140 00:59 GMT", "ms", "yyD HH:mm z", "Australia/Sydney") AS v
:try RETURN apoc.temporal.format(datetime('1995-02-28T02:14:56.155000+05:30'), "M QQQQQ DDD Z e") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("2024.28 03 48 PST", "yyy.dd kk mm z", "Australia/Sydney")) AS v
:try RETURN apoc.date.convertFormat("4032018", "dMMy[' ('[EEE, ]G')']", "uuuu-MM-dd") AS v
:try RETURN apoc.date.parse("+02  AM", "ms", "HH mm a", "Europe/Berlin") AS v
:try RETURN apoc.date.convertFormat("1987-001-1 PM:08:37:59:20 UTC Z", "yyyy-DDD-w a:hh:m:s:kk VV XXX", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.convertFormat(":22:33 x", "H:m:s", "HH:mm:ss.SSSSSSSSS") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("011.2.28 24 11 45 GMT-1:00 PDT", "yyyy.M.dd k mm ss Z z", "America/New_York")) AS v
:try RETURN apoc.date.parse("11 +7 ", "ms", "MM d yyyy", "Australia/Sydney") AS v
:try RETURN apoc.date.parse("75 01 Saturday Saturday", "ms", "YY w EEEE EEEE", "Asia/Tokyo") AS v
:try RETURN apoc.date.parse("28.02.1976.AD  13", "ms", "d.MM.yyyy.G HH", "UTC") AS v
:try RETURN toString(apoc.temporal.toZonedTemporal("1400-04-21 AM:12:26:10:199:00 CST -1100", "yyyy-MM-dd a:h:mm:ss:SSS:HH z Z", "America/New_York")) AS v
:try RETURN apoc.date.convertFormat("00.21.12 1230PM +05:00 CEST", "yy.DD.d hhmma XX z", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
:try RETURN apoc.date.convertFormat("2012-48-Wednesday 00:12:AM (AD)", "Y-ww-EEE HH:hh:a[' ('[EEE, ]G')']", "uuuu-MM-dd HH:mm:ss.SSSSSSSSS") AS v
