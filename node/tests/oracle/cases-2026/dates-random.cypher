// The first statements of random_case_2026 in date_patterns.py.
:try RETURN toString(localtime("24:55:08:145000000 x", "k:m:ss:SSSSSSSSS")) AS v
:try RETURN toString(time("14 01 30 1 2 01 PM", "HH mm ss S h mm a")) AS v
:try RETURN toString(datetime("0003 Dec 53 0:25:54:12:25:AM GMT-5 EDT", "yyyy MMMM dd H:mm:ss:hh:mm:a O z")) AS v
:try RETURN toString(datetime("08-10-26-44 12 32 43 Z", "yy-MM-d-w H mm s Z")) AS v
:try RETURN toString(date("2020-060", "[uuuu-DDD][MMddyyyy]")) AS v
:try RETURN toString(datetime("22-11-07-07 01:45:00:01:45:AM +01:30", "uu-M-dd-dd HH:mm:ss:hh:mm:a XXX")) AS v
:try RETURN toString(time("AM 0 05 00", "a K mm HH")) AS v
:try RETURN toString(date("2021.14.Saturday.03 (Mon, AD)", "YYYY.ww.EEE.MM[' ('[EEE, ]G')']")) AS v
:try RETURN toString(localdatetime("on 08-17-2016 12", "['on ']MM-d-yyyy HH")) AS v
:try RETURN toString(datetime("12 32  AD 12:17:29:497 +0500", "MM dd u G HH:mm:ss:SSS XXX")) AS v
:try RETURN toString(date("1 January 012 01", "d MMMM uuu ww")) AS v
:try RETURN toString(datetime(" 0018011 20:18:42 Asia/Tokyo", "uuuuMMd HH:mm:ss VV")) AS v
:try RETURN format(datetime('1991-08-04T12:26:47.493000[Australia/Sydney]'), "u x M O y") AS v
:try RETURN toString(date("53.02.28", "u.MM.dd")) AS v
:try RETURN toString(datetime("1700.343 PM 12 12 -05:00:15 Australia/Sydney", "uuuu.DDD a hh HH XXXXX VV")) AS v
:try RETURN toString(datetime("2020 Mar 29 29 60 +11:00", "uuuu MMM d d HH XX")) AS v
:try RETURN toString(datetime("00February7 12:40:38:7:AM +00:00 (AD)", "uuMMMMd hh:m:s:S:a Z[' ('[EEE, ]G')']")) AS v
:try RETURN toString(datetime("1984-Jan-8 15 03 PM Australia/Sydney +11:00", "uuuu-MMM-d HH hh a VV XXX")) AS v
:try RETURN format(datetime('2004-01-31T00:42:19.033000[Europe/Berlin]'), "O K Q S uuuu") AS v
:try RETURN toString(time("531033", "kmmss")) AS v
:try RETURN toString(localdatetime("11/07/2021 01", "MM/dd/yyyy kk")) AS v
:try RETURN toString(datetime("009.38.Monday 4:10:+23:PM", "YYY.ww.EEEE K:mm:s:a")) AS v
:try RETURN toString(date("2004 06 Wed", "Y ww EEE")) AS v
:try RETURN format(datetime('2002-03-01T00:05:20.499000-03:00'), "QQQQQ ZZZZZ GGGG A QQQ") AS v
:try RETURN toString(datetime("Nov7 21 01:45:00:AM +05", "MMMdyy kk:mm:ss:a X")) AS v
:try RETURN toString(date("1970.09.Saturday.28 ", "YYYY.ww.EEE.dd")) AS v
:try RETURN toString(time("0616 +01:30 Europe/Berlin", "HHmm xxx VV")) AS v
:try RETURN toString(localtime("12:34:0:34:PM -11 Asia/Tokyo", "k:mm:K:mm:a X VV")) AS v
:try RETURN toString(time("0003912372000 x", "HHmmssSSSSSS")) AS v
:try RETURN toString(localtime("+003", "HH")) AS v
:try RETURN toString(date("-1988.40.AD", "y.D.G")) AS v
:try RETURN toString(localdatetime("01-1-9 07:38:23:7:38:AM +1100 America/New_York", "MM-d-yy kk:m:ss:h:m:a Z VV")) AS v
:try RETURN toString(localdatetime("71-29-Wednesday-AD PM 60 54 28 14 Z", "YY-ww-EEEE-G a h mm ss HH xx")) AS v
:try RETURN toString(datetime("1500 266 1: 47:2:914:AM", "yyyy D H:mm:s:SSS:a")) AS v
:try RETURN format(datetime('2034-09-26T08:32:27.965000-03:00'), "x MMMMM eee SSSSSS A") AS v
:try RETURN toString(time("2109PM", "HHhha")) AS v
:try RETURN toString(date("0016/May/02", "yyyy/MMM/dd")) AS v
:try RETURN toString(date("366/28/13/2", "[M/d/yy/M][yyy MMM dd G]")) AS v
:try RETURN toString(datetime("2008 1 Mon AD 24:55:57:711 EDT -0030", "YYYY w EEE G k:mm:ss:SSS z X")) AS v
:try RETURN toString(localdatetime("2020-299 2:30:00 UTC", "u-DDD H:mm:ss VV")) AS v
:try RETURN toString(time("043247AM x", "hhmmssa")) AS v
:try RETURN toString(date("600108 x", "uuMMdd")) AS v
:try RETURN toString(datetime("-2013.January.20.04 20 8 PM -01:00:15", "yyyy.MMMM.dd.ww HH h a XXXXX")) AS v
:try RETURN toString(datetime(" 1400.March.08 -23 32 EST", "yyyy.MMMM.dd H m z")) AS v
:try RETURN toString(date("98310Sunday", "YYYwwEEEE")) AS v
:try RETURN toString(date("0012.33.Wednesday", "[YYYY.ww.EEEE][yyyyMd]")) AS v
:try RETURN toString(datetime("201838 13 42 60 541 01 42 PM", "yyyDD HH m ss SSS hh m a")) AS v
:try RETURN toString(datetime("September/21/1400 40322 +01:30", "['on ']MMMM/dd/yyy Hmmss Z")) AS v
:try RETURN toString(date("2014 33 Fri Friday", "Y ww EEEE EEEE")) AS v
:try RETURN toString(date("2001-45-Tuesday", "[MM/dd/y/DD][YYYY-ww-EEEE]")) AS v
:try RETURN toString(localtime("11 45 PM", "hh mm a")) AS v
:try RETURN toString(localdatetime("1970-02-28 4 9 50 808 PM EDT +01:30", "yyyy-MM-dd h m s SSS a z Z")) AS v
:try RETURN toString(date("31.DECEMBER.31.AD", "yy.MMMM.dd.G")) AS v
:try RETURN toString(localdatetime("2023/001/001 1:30:9:590000 JST GMT+0", "yyyy/DDD/DDD k:mm:s:SSSSSS z O")) AS v
:try RETURN format(datetime('2019-02-28T01:57:26.075000+05:30'), "Z F ee LLL EEEEE") AS v
:try RETURN toString(localdatetime("31122026 1 39 39", "dMMyyyy k m s")) AS v
:try RETURN toString(localdatetime("1970/Jul/-14 -003124 Australia/Sydney Z", "uuuu/MMM/d HHmmss VV xx")) AS v
:try RETURN format(datetime('0006-12-31T16:22:20.106000+01:00'), "MMMM K MMM QQQQQ D") AS v
:try RETURN toString(time("13:31:29:553000 -0100 ", "H:mm:ss:SSSSSS XX")) AS v
:try RETURN toString(datetime("on .Dec.2010 00:57:35:AM", "['on ']d.MMM.uuuu KK:mm:s:a")) AS v
:try RETURN toString(localtime("on 366:59:PM +0530 Asia/Tokyo", "['on ']HH:m:a XX VV")) AS v
:try RETURN format(datetime('1988-02-29T13:38:22.664000[Australia/Sydney]'), "D yyyyy MMMM F y") AS v
:try RETURN toString(time("on 12:12:PM x", "['on ']H:hh:a")) AS v
:try RETURN toString(datetime("2-28-2010-2 03 24 48 -621 Z", "M-dd-yyyy-M kk mm ss SSS XXX")) AS v
:try RETURN toString(datetime("1998--365 03AM", "y-D HHa")) AS v
:try RETURN toString(time("37", "Hmm")) AS v
:try RETURN toString(datetime("2035 118 13:31:12:565", "yyyy DDD k:m:ss:SSS")) AS v
:try RETURN format(datetime('2025-03-01T00:08:53.530000[Europe/Berlin]'), "u m QQQQQ SSS MMMMM") AS v
:try RETURN toString(date("2004 20 Sat 136", "[YYYY ww EEE DDD][u MM dd EEEE]")) AS v
:try RETURN toString(date("2020/March/29", "uuuu/MMMM/dd")) AS v
:try RETURN toString(datetime("1970-03-17 5:18:08 Australia/Sydney", "yyyy-MM-dd H:mm:ss VV")) AS v
:try RETURN toString(time("02", "H")) AS v
:try RETURN format(datetime('1973-03-30T07:04:23.008000[Europe/Berlin]'), "ZZZZ MMM H OOOO QQ") AS v
:try RETURN toString(date("2003131", "yMMd")) AS v
:try RETURN toString(date("0018may20May", "uuuuMMMddMMM")) AS v
:try RETURN toString(time("123430AM", "hhmmssa")) AS v
:try RETURN toString(datetime("1991-Dec-31 24", "uuuu-MMM-d kk")) AS v
:try RETURN toString(time("4-16 +00:30 CST", "Hmm XX z")) AS v
:try RETURN toString(date("2023  Friday", "Y ww EEEE")) AS v
:try RETURN format(datetime('2021-11-07T01:45:00[America/New_York]'), "d MMMM MM m yyyy") AS v
:try RETURN toString(localtime("01:45:AM +1130", "['on ']h:mm:a Z")) AS v
:try RETURN toString(localtime("11: 37:12:am +00 Asia/Tokyo x", "h:mm:ss:a X VV")) AS v
:try RETURN toString(localdatetime("2003-60 6004585 CET", "uuuu-DD HHmmssS z")) AS v
:try RETURN format(datetime('0002-03-01T04:11:54.666000+01:00'), "X ss QQ VV OOOO") AS v
:try RETURN toString(localtime("0:50:58", "H:mm:s")) AS v
:try RETURN toString(date("+1984.53.Tuesday", "YYYY.ww.EEEE")) AS v
:try RETURN toString(date("2009.03.01.01", "uuuu.MM.dd.dd")) AS v
:try RETURN toString(time("-12:30:PM", "hh:m:a")) AS v
:try RETURN format(datetime('1997-02-28T11:39:37.678000[Asia/Tokyo]'), "y d E VV XX") AS v
:try RETURN toString(date("2.29.992", "M.dd.yyyy")) AS v
:try RETURN toString(time(":52:43:00 Z x", "kk:m:s:SSSSSSSSS XXX")) AS v
:try RETURN toString(localdatetime("2025.+01 01:01:AM PDT GMT+05:00", "uuuu.DD HH:hh:a z ZZZZ")) AS v
:try RETURN toString(datetime("21/November/07 AM:01:45:00:+0:01", "['on ']yy/MMMM/dd a:KK:m:ss:S:HH")) AS v
:try RETURN toString(date("2008/01/01", "[yy/MMMM/dd][yyyy/MM/dd]")) AS v
:try RETURN toString(time("07:45:41:274", "HH:mm:ss:SSS")) AS v
:try RETURN format(datetime('2015-01-01T00:14:33.161000Z'), "ZZZZ a yy EEEE k") AS v
:try RETURN toString(date("2033-Dec-31 ", "yyyy-MMM-dd")) AS v
:try RETURN toString(datetime("on 02/28/1987/28 PM123012 +11:30 America/New_York", "['on ']MM/dd/yyyy/dd ahhmHH XX VV")) AS v
:try RETURN toString(datetime("28-02- 0008-02 12 +00:00 UTC", "dd-MM-yyyy-MM HH Z VV")) AS v
:try RETURN toString(datetime("1983 7 12 1234401234PM", "yyyy M d HHmshhma[' ('[EEE, ]G')']")) AS v
:try RETURN toString(localtime("AM103110 (Mon, ", "aKmk[' ('[EEE, ]G')']")) AS v
:try RETURN format(datetime('2020-03-29T02:30:00[UTC]'), "ee S n F d") AS v
:try RETURN toString(datetime("12/29/1971  -0500", "M/d/y H Z")) AS v
:try RETURN format(datetime('2020-03-29T02:30:00[America/New_York]'), "QQQQ X G A MMMMM") AS v
:try RETURN toString(time("on 5:+11:17:467 -01:30 UTC", "['on ']H:mm:ss:SSS XX VV")) AS v
:try RETURN toString(datetime("on 2021 3 14 AD 2 15 00 000000000 GMT-11:00 America/New_York", "['on ']yyy M dd G H m ss SSSSSSSSS ZZZZ VV")) AS v
:try RETURN toString(date("2035.10.008", "yyyy.MM.dd")) AS v
:try RETURN toString(localdatetime("1400 51 Thursday +2 Z", "YYYY ww EEEE HH xx")) AS v
:try RETURN toString(date("85-32-Fri", "YY-w-EEE")) AS v
:try RETURN toString(datetime("1997 12 31 365 12", "yyyy M dd DDD HH")) AS v
:try RETURN toString(localdatetime("1977-65 01:4:01:PM", "yyyy-DD hh:m:ss:a")) AS v
:try RETURN toString(datetime("10-25--10 02:AM CEST", "MM-d-yyyy-MM HH:a z")) AS v
:try RETURN format(datetime('2030-01-01T05:14:30.011000[Asia/Tokyo]'), "ee F OOOO X A") AS v
:try RETURN toString(localtime("01::00:000000000:AM", "kk:mm:ss:SSSSSSSSS:a")) AS v
:try RETURN toString(datetime("1800 9 Monday 59 12 44", "YYY w EEE D HH mm")) AS v
:try RETURN format(datetime('1600-01-01T00:03:39.548000+01:00'), "yy u w n y") AS v
:try RETURN toString(datetime("2020-44-Sun-AD 2 30 GMT+11", "YYYY-ww-EEE-G k mm O")) AS v
:try RETURN toString(time("00:32 +0000", "HH:mm X")) AS v
:try RETURN format(datetime('0009-03-01T06:07:12.413000+01:00'), "xxx G ZZZZ SSSSSS LLL") AS v
:try RETURN toString(time("AM:07:47:366", "a:hh:mm:H")) AS v
:try RETURN toString(date("Nov-7-2021", "[uuu D][MMM-d-yyyy]")) AS v
:try RETURN format(datetime('0005-03-12T13:32:39.264000+01:00'), "GGGG OOOO SSSSSS XXX XXXXX") AS v
:try RETURN toString(date(" 07March1", "uuMMMMd")) AS v
:try RETURN format(datetime('0010-02-09T00:14:20.714000+01:00'), "QQQQ ZZZZ ee hh XX") AS v
:try RETURN toString(localtime("08 47+51PM", "KKmmssa[' ('[EEE, ]G')']")) AS v
:try RETURN toString(date("2032 01 Thu", "Y ww EEE")) AS v
:try RETURN toString(datetime("200312 6 -01", "yyyyMdd H X")) AS v
:try RETURN toString(time("07:42:57:424000:AM -0000", "KK:mm:ss:SSSSSS:a X")) AS v
:try RETURN toString(localdatetime("5. 10.2032 121934 GMT", "d.M.uuu HHmss z")) AS v
:try RETURN toString(datetime("26-+03-88-086 AM:12:23:24 -11:00:15 UTC", "dd-MM-yy-DDD a:hh:mm:kk XXXXX VV")) AS v
:try RETURN toString(date("02011/-01/01", "[u/MM/dd][YY.ww.EEE]")) AS v
:try RETURN format(datetime('2001-03-18T06:21:24.567000[America/New_York]'), "E z w ss MMMMM") AS v
:try RETURN toString(localdatetime("0013.02.28  07 ", "uuuu.MM.dd HH")) AS v
:try RETURN toString(time("8 1 16 GMT-11:00", "H m s ZZZZ")) AS v
:try RETURN toString(datetime("2029/+46/Sunday 07 06 -1100 CEST", "Y/ww/EEEE HH mm X z")) AS v
:try RETURN toString(localtime("on 8AM x", "['on ']Ha")) AS v
:try RETURN toString(time("17:36:56 -0030", "HH:m:ss X")) AS v
:try RETURN toString(time("0:10:31:PM -0100 PDT", "K:mm:ss:a XXX z")) AS v
:try RETURN format(datetime('0009-03-01T07:49:11.400000+01:00'), "X x k Z GGGGG") AS v
:try RETURN toString(date("0072000", "ddMyyy")) AS v
:try RETURN toString(datetime("on 1995-09-Wed 12PM +00:00:15 EST", "['on ']Y-ww-EEE HHa XXXXX z")) AS v
:try RETURN toString(datetime("1979-6-17 -0", "yyyy-M-dd H")) AS v
:try RETURN format(datetime('1800-02-12T12:15:34.746000+01:00'), "F QQQQQ e K SSS") AS v
:try RETURN toString(date("2020-OCT-25", "uuu-MMM-d")) AS v
:try RETURN toString(datetime("-2020 366 29 2:30:00 UTC -05:00:15", "yyyy MM dd H:mm:ss VV XXXXX")) AS v
:try RETURN toString(time("0012AM -11:30:15 America/New_York", "HHha XXXXX VV")) AS v
:try RETURN toString(datetime("0029/02/28 20:26:18:7:PM GMT-05:30", "uuuu/MM/d HH:mm:ss:S:a ZZZZ")) AS v
:try RETURN toString(datetime("2012-12-14--12 21:17:16:493 GMT+05:00 JST", "yyy-MM-dd-MM H:m:s:SSS ZZZZ z")) AS v
:try RETURN toString(date("0009/04/+01/01", "yyyy/MM/dd/dd")) AS v
:try RETURN toString(datetime("28/February/2020 9 AM Europe/Berlin -0130", "dd/MMMM/uuuu H a VV XXX")) AS v
:try RETURN format(datetime('1977-03-11T00:16:53.798000[Europe/Berlin]'), "xx yy G VV XX") AS v
:try RETURN format(datetime('2024-02-23T09:16:05.272000[Europe/Berlin]'), "M DDD SSS OOOO EEEEE") AS v
:try RETURN toString(localdatetime("2005 1 01 01 60:58", "uuuu M dd dd HH:mm")) AS v
:try RETURN toString(date("11072021", "[uuuu.MMM.dd][Mddy]")) AS v
:try RETURN toString(time("046 Z x", "Hmm xx")) AS v
:try RETURN toString(date("2032-207", "[MM/dd/yy][yyyy-DDD]")) AS v
:try RETURN toString(date("25-10-2020-299", "dd-M-yyyy-DD")) AS v
:try RETURN toString(time("AM:24:02", "a:KK:kk")) AS v
:try RETURN toString(date("2015-Dec-31", "[YYYY.ww.EEE][uuuu-MMM-dd]")) AS v
:try RETURN toString(localdatetime("03/31/1980 AM 12 13 -32 +214000000 00 CET Z", "MM/dd/uuuu a hh mm ss SSSSSSSSS HH z XXX")) AS v
:try RETURN toString(localdatetime("31 07 2008 PM:12:17:44:12 EST", "dd MM yyyy a:h:mm:ss:kk z")) AS v
:try RETURN toString(datetime("2026 154 +12:PM GMT-01:30", "yyyy D kk:a ZZZZ")) AS v
:try RETURN toString(date("19850228", "[yyyMMd][YYYY w EEEE G]")) AS v
:try RETURN toString(localdatetime("1980/Dec/29 14:20:46:103 +0000 EST (Mon, ", "y/MMM/dd kk:mm:s:SSS X z[' ('[EEE, ]G')']")) AS v
:try RETURN toString(localtime("000::47", "HH:m:ss")) AS v
:try RETURN format(datetime('2010-02-28T00:56:51.308000[Australia/Sydney]'), "z ee hh M VV") AS v
:try RETURN toString(datetime("78-Feb-28 1626 Europe/Berlin", "['on ']uu-MMM-d HHmm VV")) AS v
:try RETURN format(datetime('1991-08-28T02:15:01.883000[Asia/Tokyo]'), "OOOO F A eee XXXXX") AS v
:try RETURN toString(datetime("1972.08.18 03 03 AM Asia/Tokyo +0100 (AD)", "yyyy.MM.d HH hh a VV Z[' ('[EEE, ]G')']")) AS v
:try RETURN toString(date("7/Nov/2021", "[dd.MMMM.y][d/MMM/yyyy]")) AS v
:try RETURN toString(date("0060/365", "u/DD")) AS v
:try RETURN toString(date("1982093", "[yyyMd][uuuuDDD]")) AS v
:try RETURN toString(datetime("2003 1231 366:32 America/New_York +0500 x", "yyyMdd H:m VV XX")) AS v
:try RETURN toString(date("25 09 2033 x", "dd MM yyyy")) AS v
:try RETURN toString(datetime("1976-Aug-31-36 0042376PM EDT -0030", "uuuu-MMM-d-ww KKmsSa z X")) AS v
:try RETURN toString(datetime("0006 42 Wednesday 21:9:PM Z", "YYYY ww EEEE kk:h:a xx")) AS v
:try RETURN toString(localtime("PM645 18", "aKmmkk")) AS v
:try RETURN format(datetime('0007-06-04T02:37:05.739000+01:00'), "YYYY EEEEE w S XXXXX") AS v
:try RETURN toString(time("on  AM", "['on ']h a")) AS v
:try RETURN format(datetime('1978-08-29T00:32:02.049000-03:00'), "d X N GGGG MMMMM") AS v
:try RETURN toString(date("13.11.2021", "dd.M.yyy")) AS v
:try RETURN toString(time("060:AM -0130", "H:a Z")) AS v
:try RETURN toString(time("12:-03:58:507:12:60:PM Z", "H:mm:ss:SSS:hh:mm:a xx")) AS v
:try RETURN toString(datetime("2020/03/29 02 -00", "yyyy/MM/d HH X")) AS v
:try RETURN toString(time("on 12:59:14:534:PM", "['on ']HH:m:ss:SSS:a")) AS v
:try RETURN toString(datetime("00-January-01 12:58:48:839000 UTC (Mon, ", "yy-MMMM-dd HH:mm:ss:SSSSSS VV[' ('[EEE, ]G')']")) AS v
:try RETURN toString(localtime("94637PM +00:00 Europe/Berlin", "Kmssa XXX VV")) AS v
:try RETURN toString(time("123018AM Z Asia/Tokyo", "hhmssa XXX VV")) AS v
:try RETURN toString(date("90/October/01", "uu/MMMM/dd")) AS v
:try RETURN format(datetime('2020-09-09T12:40:33.152000[Asia/Tokyo]'), "W GGGG yyyyy SSSSSS ss") AS v
:try RETURN toString(time("12 26 PM +0000 Australia/Sydney", "HH mm a XXX VV")) AS v
:try RETURN toString(date("76-32-20 ", "yy-MM-dd")) AS v
:try RETURN toString(date("2023/03/1", "yyy/MM/d")) AS v
:try RETURN toString(date("74/02/03/06", "[y-DD][yy/MM/dd/ww]")) AS v
:try RETURN toString(date("00 31 0009", "MM dd yyyy")) AS v
:try RETURN toString(localtime("12:23:31:437000:AM ", "h:m:ss:SSSSSS:a")) AS v
:try RETURN toString(time("09:21:18:PM +0100", "hh:m:s:a XX")) AS v
:try RETURN toString(localdatetime("1994-073 AM:0:03:38:5:00 Z Asia/Tokyo", "yyyy-DDD a:K:mm:ss:S:HH Z VV")) AS v
:try RETURN toString(localdatetime("1992 July 09 23:39:40 Z", "['on ']uuuu MMMM dd kk:mm:ss Z")) AS v
:try RETURN toString(time("AM:12:35:7:062000:0 +00:30:15 CEST", "a:hh:m:s:SSSSSS:H XXXXX z")) AS v
:try RETURN toString(localdatetime("24 09 2008 39 AM0507 191630000005 Z Europe/Berlin", "dd MM uuuu w ahhmmsSSSSSSSSSk Z VV")) AS v
:try RETURN toString(datetime("+00021201 29:12:PM -1130 x", "yyyyMdd h:m:a XX")) AS v
:try RETURN toString(time("30 36 AM +01:00 UTC", "hh mm a XX VV")) AS v
:try RETURN toString(time("7 -11", "H X")) AS v
:try RETURN toString(localdatetime("2018-9-27-AD 2:PM America/New_York Z", "yyyy-M-dd-G H:a VV xx")) AS v
:try RETURN toString(date("on 1971 04 22 x", "['on ']uuuu MM dd")) AS v
:try RETURN format(datetime('2008-05-16T17:50:41.123000-03:00'), "XXXXX z G D QQ") AS v
:try RETURN format(datetime('2021-03-14T02:15:00[UTC]'), "yyyyy OOOO O n m") AS v
:try RETURN toString(date("1975.02.28", "[uuuu.MM.dd][yyyy.M.d]")) AS v
:try RETURN toString(time("125827058PM -0100", "HHmsKma Z")) AS v
:try RETURN toString(date("0007-365-01", "[uuuu-DD-ww][yyyy M dd]")) AS v
:try RETURN toString(localdatetime("01 January 2026 thursday 11 04 -0130 UTC", "dd MMMM yyyy EEEE H mm Z VV[' ('[EEE, ]G')']")) AS v
:try RETURN format(datetime('2023-01-08T12:50:11.834000[Australia/Sydney]'), "XXX z EEEE ss MM") AS v
:try RETURN toString(date("2020/99/October", "yyyy/D/MMMM")) AS v
:try RETURN toString(datetime("2017 7 08 10 AM Australia/Sydney GMT-5", "uuuu M dd hh a VV O")) AS v
:try RETURN toString(time("22:24:PM", "HH:KK:a")) AS v
:try RETURN toString(datetime("0032February29 12:56:50:282000000:PM Asia/Tokyo GMT-11:00", "uuuuMMMMdd hh:m:s:SSSSSSSSS:a VV ZZZZ")) AS v
:try RETURN toString(localtime("on 12:56:32:025", "['on ']HH:mm:s:SSS")) AS v
:try RETURN toString(localtime("12 48 02 PM", "hh mm ss a[' ('[EEE, ]G')']")) AS v
:try RETURN toString(date("1973-089", "uuuu-DDD")) AS v
:try RETURN toString(datetime("2011.7.01 00:00 GMT-0", "yyy.M.dd HH:mm O")) AS v
:try RETURN toString(localdatetime("on 1600/47/Sunday/AD 00:35:00:35:AM CST -0500", "['on ']YYYY/ww/EEEE/G HH:m:KK:m:a z XX")) AS v
:try RETURN toString(date("20 10 1600", "dd M uuu")) AS v
:try RETURN format(datetime('1998-11-03T00:46:15.502000-03:00'), "M hh XXXXX xx N") AS v
:try RETURN toString(datetime("2031/03/14 003:40:", "uuuu/MM/dd HH:mm:ss")) AS v
:try RETURN toString(localdatetime("on 2021021010 04431013AM Asia/Tokyo -00:00", "['on ']uuuuMMdd kkmssSSSa VV Z")) AS v
:try RETURN toString(localdatetime("2032/02/28 15:37:31:03:37:PM -0000 America/New_York x", "['on ']uuuu/MM/dd HH:mm:ss:hh:mm:a XX VV")) AS v
:try RETURN toString(date("on 1994/10/monday x", "['on ']Y/w/EEEE")) AS v
:try RETURN format(datetime('1974-02-28T18:42:27.073000Z'), "S F xxx O SSSSSS") AS v
:try RETURN toString(datetime("2033.15.Sat.15 00 03 12 03 AM America/New_York -05:30", "['on ']YYYY.ww.EEE.ww HH mm hh mm a VV xxx")) AS v
:try RETURN toString(datetime("-2035-47-Thursday-326 PM:6:18 +11:00 PDT", "YYYY-ww-EEEE-DD a:h:kk XXX z")) AS v
:try RETURN toString(date("78 09 Wednesday 60 ", "[yyy M d][YY ww EEEE DD]")) AS v
:try RETURN toString(time("10:9:10:59:AM", "['on ']kk:mm:h:mm:a")) AS v
:try RETURN toString(time("PM: 0: -0000 JST", "a:K:HH XX z")) AS v
:try RETURN toString(localtime("24:31:8 Z", "k:m:s XXX")) AS v
:try RETURN toString(datetime("on 2025/Mar/02 PM325615", "['on ']u/MMM/dd ahmmskk")) AS v
:try RETURN toString(localdatetime("1600.3.13 02:12", "yyy.M.dd HH:mm")) AS v
:try RETURN toString(date("1973.1.26", "[yyyy.M.dd][MMduuuu]")) AS v
:try RETURN toString(localdatetime("16/7/ 1410", "uu/M/d HHmm")) AS v
:try RETURN toString(localdatetime("00058 12 28 Z Australia/Sydney", "yyMMd H mm Z VV")) AS v
:try RETURN toString(localdatetime("1600338 12::18:9:PM", "yD h:mm:s:S:a")) AS v
:try RETURN toString(datetime(" 2822002 31", "ddMyyy H[' ('[EEE, ]G')']")) AS v
:try RETURN toString(date("005 012 31", "yyy MM dd")) AS v
:try RETURN toString(localdatetime("32-02-29-29 005543", "yy-MM-dd-dd HHmss")) AS v
:try RETURN toString(date("01.Jan.09", "dd.MMM.uu")) AS v
:try RETURN toString(localdatetime("02.28.2018 12191AM Asia/Tokyo", "MM.d.uuuu hmssa VV")) AS v
:try RETURN toString(datetime("2014/06/02/06 pm:12:47:12 Z", "y/MM/dd/MM a:hh:mm:k Z")) AS v
:try RETURN toString(localtime("12:24:45", "HH:m:s")) AS v
:try RETURN toString(datetime("17008928 1 5 50", "uuuuDww k m s")) AS v
:try RETURN toString(datetime("9/September/12 15:52", "yyy/MMMM/dd kk:mm[' ('[EEE, ]G')']")) AS v
:try RETURN toString(time("10 -00:00 GMT", "HH XX z")) AS v
:try RETURN format(datetime('2017-02-19T00:57:00[UTC]'), "yyyy XXXXX xxx QQ VV") AS v
:try RETURN toString(date("31.12.1993", "[dd.MM.uuuu][yyy-DD]")) AS v
:try RETURN toString(localtime("12:57 +00:30 Europe/Berlin", "HH:mm xxx VV")) AS v
:try RETURN toString(datetime("December/24/00 12", "MMMM/d/yy kk")) AS v
:try RETURN toString(localdatetime("01.18.Tuesday 0354AM +05:30 Australia/Sydney", "YY.w.EEEE HHma XXX VV")) AS v
:try RETURN toString(localtime("12:51:08:000053 +0530 CET", "kk:mm:ss:SSSSSS X z")) AS v
:try RETURN format(datetime('0008-03-30T14:39:58.412000+01:00'), "d VV MM yyyy ss") AS v
:try RETURN toString(date("20101213 x", "yyyyMMdd")) AS v
:try RETURN format(datetime('2001-02-28T03:50:30.001000[Asia/Tokyo]'), "GGGGG EEEE MMMM Z K") AS v
:try RETURN toString(localdatetime("28-Feb-1975 AM1211 Z (Mon, ", "dd-MMM-yyy ahmH xx[' ('[EEE, ]G')']")) AS v
:try RETURN toString(date("00.24.Wednesday", "['on ']YY.ww.EEEE")) AS v
:try RETURN toString(date("31AUG00Tuesday", "ddMMMyyEEEE")) AS v
:try RETURN toString(datetime("03 053 PM:02:14 -00", "u DDD a:hh:HH X")) AS v
:try RETURN format(datetime('2020-10-25T02:30:00[Australia/Sydney]'), "GGGG e MMMM QQQ ZZZZ") AS v
:try RETURN toString(date("21/31/14 x", "yy/M/d")) AS v
:try RETURN toString(datetime("31-12-2031-Wed 0900160900AM Asia/Tokyo GMT+01:30", "dd-MM-yyyy-EEE kkmmshhmma VV ZZZZ")) AS v
:try RETURN toString(datetime("19 039 12:36 UTC", "uu DDD H:mm VV")) AS v
:try RETURN toString(time("12:32:04:286 x", "['on ']H:m:ss:SSS")) AS v
:try RETURN toString(datetime("23.February.28.-28 14:PM -01:30 CET", "yy.MMMM.dd.dd HH:a xxx z")) AS v
:try RETURN toString(localdatetime("03/29/2020/AD 02:-30:00 America/New_York -0000", "MM/dd/yyyy/G HH:mm:ss VV XX")) AS v
:try RETURN toString(time("2", "k[' ('[EEE, ]G')']")) AS v
:try RETURN toString(datetime("14 05 1700 06 06 45 -0100", "d MM uuuu HH mm ss X")) AS v
:try RETURN toString(datetime("27/June/97/Fri 09 05", "d/MMMM/uu/EEE HH mm")) AS v
:try RETURN toString(date("05-Jan-1992", "dd-MMM-yyy")) AS v
:try RETURN toString(date("1988/13/Thursday", "YYY/ww/EEEE")) AS v
:try RETURN toString(localtime("20:37:59:771", "HH:mm:ss:SSS[' ('[EEE, ]G')']")) AS v
:try RETURN toString(datetime("2033 05 18 18 0055", "yyyy MM dd dd HHm")) AS v
:try RETURN toString(datetime("1989 Mar 28  14:-10:46 -05:00", "yyyy MMM dd HH:m:ss Z")) AS v
:try RETURN toString(localdatetime("February.28.84 12:3:12 Z", "MMMM.d.yy HH:m:ss xx")) AS v
:try RETURN toString(time("20 49 -0100", "H mm XXX")) AS v
:try RETURN toString(time(" 9 +33 -01:00:15 Australia/Sydney", "H mm XXXXX VV")) AS v
:try RETURN toString(datetime("2024.Aug.24.237 PM53344082100000012 America/New_York", "uuuu.MMM.dd.DD ahmsSSSSSSSSSkk VV")) AS v
:try RETURN toString(datetime(" 01.+03.2035 12PM UTC Z", "dd.MM.yyyy HHa VV Z")) AS v
:try RETURN toString(date("92/2/12/7", "yy/M/d/w[' ('[EEE, ]G')']")) AS v
:try RETURN toString(date("2020-3-29-29 x", "uuuu-M-dd-dd")) AS v
:try RETURN toString(datetime("14 3 2021 021500215AM UTC", "dd M uuuu HHmsshhma VV")) AS v
:try RETURN toString(date("1700.1.1", "yyy.M.d")) AS v
:try RETURN toString(datetime("1998/365 18504500", "yyyy/DD HHmmsSSSSSSSSS")) AS v
:try RETURN toString(date("1972-Nov-30", "y-MMMM-dd")) AS v
:try RETURN toString(localdatetime("on 2021 03 14 02:15:000 +05:30:15", "['on ']uuuu MM dd HH:mm:ss XXXXX")) AS v
:try RETURN toString(localtime(" 30 AM", "h mm a")) AS v
:try RETURN toString(datetime("202089 02 2 AM Asia/Tokyo", "yyyD HH h a VV")) AS v
:try RETURN toString(datetime("-78-1 00:03:30 Europe/Berlin GMT-01:30", "['on ']yy-DD HH:mm:ss VV ZZZZ")) AS v
:try RETURN toString(datetime("20299 2300000000000230AM GMT", "uuDDD HmmsSSSSSSSSShmma z")) AS v
:try RETURN toString(date("08 12 2000", "dd M uuuu")) AS v
:try RETURN toString(date("00298298", "yyyyDDDD")) AS v
:try RETURN toString(localtime("12:033:PM +11:30", "hh:mm:a Z")) AS v
:try RETURN toString(date("March 29 20", "MMMM dd yy")) AS v
:try RETURN toString(time("5 12 AM (Mon, ", "k mm a[' ('[EEE, ]G')']")) AS v
