package xlsx

import (
	"fmt"
	"strings"
)

// applicationName identifies workbooks written by Sink. Other programs replace it when they save
// the file.
const applicationName = "rainsql"

const (
	xmlDeclaration    = `<?xml version="1.0" encoding="UTF-8" standalone="yes"?>` + "\n"
	mainNamespace     = "http://schemas.openxmlformats.org/spreadsheetml/2006/main"
	packageNamespace  = "http://schemas.openxmlformats.org/package/2006"
	documentRelations = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
	sheetPart         = "xl/worksheets/sheet1.xml"
)

// These are the cell styles of a written workbook. The reader depends on the numeric values of
// headerStyle and textStyle.
const (
	generalStyle = iota
	headerStyle
	textStyle // the Text format, which stops Excel from reinterpreting edited cells
	dateStyle
	timestampStyle
	decimalStyle // the style for scale 0; the styles for scales up to maxDigits follow it
)

type part struct{ name, content string }

// fixedParts returns all parts of the workbook except the sheet.
func fixedParts(sheetName string) []part {
	contentType := func(name, kind string) string {
		return `<Override PartName="/` + name +
			`" ContentType="application/vnd.openxmlformats-officedocument.spreadsheetml.` + kind + `+xml"/>`
	}
	links := func(typesAndTargets ...string) string {
		list := `<Relationships xmlns="` + packageNamespace + `/relationships">`
		for i := 0; i < len(typesAndTargets); i += 2 {
			list += fmt.Sprintf(`<Relationship Id="rId%d" Type="%s/%s" Target="%s"/>`,
				i/2+1, documentRelations, typesAndTargets[i], typesAndTargets[i+1])
		}
		return list + "</Relationships>"
	}
	return []part{
		{"[Content_Types].xml", `<Types xmlns="` + packageNamespace + `/content-types">` +
			`<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>` +
			`<Default Extension="xml" ContentType="application/xml"/>` +
			contentType("xl/workbook.xml", "sheet.main") + contentType(sheetPart, "worksheet") +
			contentType("xl/styles.xml", "styles") + contentType("xl/sharedStrings.xml", "sharedStrings") + `</Types>`},
		{"_rels/.rels", links("officeDocument", "xl/workbook.xml")},
		{"xl/workbook.xml", `<workbook xmlns="` + mainNamespace + `" xmlns:r="` + documentRelations + `">` +
			`<fileVersion appName="` + applicationName + `"/><bookViews><workbookView/></bookViews>` +
			`<sheets><sheet name="` + string(appendEscaped(nil, []byte(sheetName))) +
			`" sheetId="1" r:id="rId1"/></sheets></workbook>`},
		{"xl/_rels/workbook.xml.rels",
			links("worksheet", "worksheets/sheet1.xml", "styles", "styles.xml", "sharedStrings", "sharedStrings.xml")},
		{"xl/styles.xml", stylesPart()},
		// Readers treat an empty inline string as a blank cell, so the empty string is stored as a
		// shared string.
		{"xl/sharedStrings.xml", `<sst xmlns="` + mainNamespace + `"><si><t></t></si></sst>`},
	}
}

func stylesPart() string {
	const builtinText, firstCustom = 49, 164
	// These are the number format codes, in the order of their styles, starting at dateStyle.
	codes := []string{`yyyy\-mm\-dd`, `yyyy\-mm\-dd\ hh:mm:ss`, "0"}
	for scale := 1; scale <= maxDigits; scale++ {
		codes = append(codes, "0."+strings.Repeat("0", scale))
	}
	style := func(format, font int) string {
		return fmt.Sprintf(`<xf numFmtId="%d" fontId="%d" fillId="0" borderId="0" xfId="0" applyNumberFormat="1" applyFont="1"/>`, format, font)
	}
	formats, styles := "", style(0, 0)+style(builtinText, 1)+style(builtinText, 0)
	for i, code := range codes {
		formats += fmt.Sprintf(`<numFmt numFmtId="%d" formatCode="%s"/>`, firstCustom+i, code)
		styles += style(firstCustom+i, 0)
	}
	const font = `<sz val="11"/><name val="Calibri"/>`
	return `<styleSheet xmlns="` + mainNamespace + `">` +
		fmt.Sprintf(`<numFmts count="%d">%s</numFmts>`, len(codes), formats) +
		`<fonts count="2"><font>` + font + `</font><font><b/>` + font + `</font></fonts>` +
		`<fills count="2"><fill><patternFill patternType="none"/></fill><fill><patternFill patternType="gray125"/></fill></fills>` +
		`<borders count="1"><border><left/><right/><top/><bottom/><diagonal/></border></borders>` +
		`<cellStyleXfs count="1"><xf numFmtId="0" fontId="0" fillId="0" borderId="0"/></cellStyleXfs>` +
		fmt.Sprintf(`<cellXfs count="%d">%s</cellXfs>`, dateStyle+len(codes), styles) +
		`<cellStyles count="1"><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles></styleSheet>`
}
